add_library(ddg_os STATIC
  process/cgroup.cpp clock.cpp process/command_line.cpp process/kill_timer.cpp process/level.cpp memory.cpp process/memory_holder.cpp
  open_files.cpp process/pid_namespace.cpp process/processes.cpp process/program.cpp text_file.cpp thread.cpp usage.cpp
  apps_group.cpp async_writer.cpp platform.cpp process/output_pipe.cpp process/side_packets.cpp run_directory.cpp
  diagnostics.cpp process/check_command.cpp process/shell_advice.cpp process/priority.cpp
  process/interrupt_detector.cpp process/process_tree.cpp process/seccomp.cpp process/terminator.cpp)
target_link_libraries(ddg_os PUBLIC ddg_raft)
ddg_allow_exceptions(thread.cpp)

add_library(ddg_fmt STATIC fmt_library.cpp)

# Real processes and addresses. The simulator replaces these with fakes.
add_library(ddg_processes STATIC
  vip/address_guard.cpp vip/address_routes.cpp process/watchdog_thread.cpp process/change_hook.cpp vip/arp_ndp_probe.cpp vip/connection_reset.cpp
  process/containment.cpp vip/vip_release.cpp process/orphan_reaper.cpp process/run_sweep.cpp process/inspector.cpp vip/netlink.cpp vip/nftables.cpp ports.cpp
  process/controlling_terminal.cpp process/standard_input.cpp
  process/side_process.cpp process/watchdog_process.cpp vip/packet_socket.cpp vip/virtual_address.cpp)
target_link_libraries(ddg_processes PUBLIC ddg_os)
