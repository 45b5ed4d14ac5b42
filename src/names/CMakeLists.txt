add_library(ddg_names STATIC name_agent.cpp name_allocator.cpp grant_authority.cpp grant_limit.cpp
  grant_history.cpp messages.cpp runner_lease.cpp default_delays.cpp delay_confirmations.cpp
  name_views.cpp vip_owners.cpp)
target_link_libraries(ddg_names PUBLIC ddg_raft)
