file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
ddg_add_tests(config_tests SOURCES ${sources} LIBS ddg_config)
