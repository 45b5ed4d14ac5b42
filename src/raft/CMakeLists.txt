file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_raft STATIC ${sources})
target_link_libraries(ddg_raft PUBLIC ddg_base)
