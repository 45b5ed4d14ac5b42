file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
# The thread sanitizer knows no processes that share their memory.
if(DDG_SANITIZE STREQUAL "thread")
  list(FILTER sources EXCLUDE REGEX "/memory_holder_test")
endif()
ddg_add_tests(os_tests SOURCES ${sources} LIBS ddg_processes)
