file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_systemd STATIC ${sources})
target_link_libraries(ddg_systemd PUBLIC ddg_config)
