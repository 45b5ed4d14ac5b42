add_subdirectory(keeper_core)
add_subdirectory(keeper)

file(GLOB sources CONFIGURE_DEPENDS supervisor/*.cpp driver/*.cpp)
add_library(ddg_supervise STATIC ${sources})
target_link_libraries(ddg_supervise
  PUBLIC ddg_keeper_core ddg_log ddg_os ddg_datadir ddg_wire ddg_http)
