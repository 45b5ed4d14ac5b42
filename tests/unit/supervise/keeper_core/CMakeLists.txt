ddg_add_tests(keeper_core_tests
  SOURCES vip_timing_test.cpp extended_grace_test.cpp keeper_core_test.cpp messages_test.cpp takeover_delay_test.cpp work_test.cpp
  LIBS ddg_keeper_core)
