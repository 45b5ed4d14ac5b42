ddg_add_tests(death_notice_tests SOURCES death_notice_test.cpp LIBS ddg_keeper_process)
# These run on a fake machine, so that a test can control what happens between two system calls.
file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
list(FILTER sources EXCLUDE REGEX "/death_notice_test")
ddg_add_tests(keeper_tests SOURCES ${sources} LIBS ddg_keeper ddg_fake)
