file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_wire STATIC ${sources})
target_link_libraries(ddg_wire PUBLIC ddg_fmt ddg_jobs ddg_names ddg_raft)
ddg_allow_exceptions(boost_json.cpp)
