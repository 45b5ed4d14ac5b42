file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
ddg_add_tests(cli_tests SOURCES ${sources} LIBS ddg_cli)
