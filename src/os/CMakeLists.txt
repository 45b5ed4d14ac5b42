add_library(ddg_os STATIC
  cgroup.cpp clock.cpp command_line.cpp kill_timer.cpp level.cpp memory.cpp memory_holder.cpp
  open_files.cpp pid_namespace.cpp processes.cpp program.cpp text_file.cpp thread.cpp usage.cpp
  writer.cpp)
target_link_libraries(ddg_os PUBLIC ddg_raft ddg_guard)

# The processes and addresses of this machine. Nodes in the simulator have others.
add_library(ddg_processes STATIC
  address_guard.cpp address_routes.cpp backstop.cpp change_hook.cpp claims.cpp connection_reset.cpp
  containment.cpp departure.cpp earlier_run.cpp inspector.cpp netlink.cpp nftables.cpp ports.cpp
  side_process.cpp standby.cpp virtual_address.cpp)
target_link_libraries(ddg_processes PUBLIC ddg_os)
