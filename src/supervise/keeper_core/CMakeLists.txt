add_library(ddg_keeper_core STATIC keeper_core.cpp messages.cpp silence.cpp)
target_link_libraries(ddg_keeper_core PUBLIC ddg_raft)
