file(GLOB sources CONFIGURE_DEPENDS *.cpp)
ddg_add_tests(runner_tests SOURCES ${sources} LIBS ddg_cluster)
