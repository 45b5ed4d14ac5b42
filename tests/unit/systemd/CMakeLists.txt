file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
ddg_add_tests(systemd_tests SOURCES ${sources} LIBS ddg_systemd)
