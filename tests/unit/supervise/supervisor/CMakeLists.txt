ddg_add_tests(supervisor_tests SOURCES restart_policy_test.cpp supervisor_test.cpp
  LIBS ddg_supervise ddg_fake)
