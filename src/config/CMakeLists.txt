file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_config STATIC ${sources})
target_link_libraries(ddg_config
  PUBLIC ddg_kubernetes ddg_elector_script ddg_runner ddg_keeper_process ddg_node ddg_processes
    ddg_keeper_core ddg_os ddg_net ddg_wire ddg_disk ddg_datadir ddg_trust ddg_raft)
