# The rules, as value types. The simulator provides its own store.
add_library(ddg_elector STATIC lease_elector.cpp lease_record.cpp library_granter.cpp)
target_link_libraries(ddg_elector PUBLIC ddg_raft)

add_library(ddg_elector_script STATIC script.cpp)
target_link_libraries(ddg_elector_script PUBLIC ddg_elector ddg_net ddg_processes)
