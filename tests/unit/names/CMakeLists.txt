ddg_add_tests(names_tests
  SOURCES name_agent_test.cpp name_allocator_test.cpp grant_authority_test.cpp messages_test.cpp runner_lease_test.cpp
    disabled_test.cpp grant_limit_test.cpp lapse_test.cpp placement_test.cpp superseded_test.cpp
    takeover_delay_test.cpp default_delay_test.cpp vip_owner_test.cpp
  LIBS ddg_names)
