add_library(ddg_log STATIC log.cpp throttle.cpp)
target_link_libraries(ddg_log PUBLIC ddg_os ddg_wire)
