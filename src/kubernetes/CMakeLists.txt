file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_kubernetes STATIC ${sources})
target_link_libraries(ddg_kubernetes PUBLIC ddg_elector ddg_log ddg_net ddg_trust ddg_wire)
