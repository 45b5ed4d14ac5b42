file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
# The thread sanitizer does not support processes that share an address space.
if(DDG_SANITIZE STREQUAL "thread")
  list(FILTER sources EXCLUDE REGEX "/memory_holder_test")
endif()
ddg_add_tests(os_tests SOURCES ${sources} LIBS ddg_processes)
