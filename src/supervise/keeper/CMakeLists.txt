add_library(ddg_keeper STATIC vip_holder.cpp vip_link.cpp workload_processes.cpp keeper.cpp
            service_manager.cpp)
target_link_libraries(ddg_keeper PUBLIC ddg_keeper_core ddg_os)

# The parts of the keeper that make real system calls. The simulator replaces them with fakes.
add_library(ddg_keeper_process STATIC death_notice.cpp system_host.cpp)
target_link_libraries(ddg_keeper_process PUBLIC ddg_keeper ddg_log ddg_net ddg_processes)
