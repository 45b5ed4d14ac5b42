ddg_add_tests(raft_tests
  SOURCES
    incarnation_table_test.cpp candidate_test.cpp configuration_test.cpp follower_test.cpp
    handover_test.cpp lease_test.cpp messages_test.cpp perform_test.cpp preference_test.cpp release_test.cpp restart_test.cpp
    text_test.cpp timing_test.cpp voter_test.cpp
  LIBS ddg_raft)
