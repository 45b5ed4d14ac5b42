# For tests of the record too.
add_library(ddg_fake_disk STATIC fake_disk.cpp)
target_link_libraries(ddg_fake_disk PUBLIC ddg_raft)

# In the place of ddg_net, ddg_disk and ddg_processes: a program links these, or this.
add_library(ddg_fake STATIC
  addresses.cpp connection.cpp dialer.cpp http.cpp link.cpp local.cpp loop.cpp machine.cpp
  packets.cpp processes.cpp programs.cpp server.cpp world.cpp
  # This file only calls others of os/, whose classes are here.
  ${PROJECT_SOURCE_DIR}/src/os/vip/vip_release.cpp)
target_link_libraries(ddg_fake
  PUBLIC ddg_fake_disk ddg_http ddg_os ddg_store ddg_trust ddg_wire ddg_raft)
# The real classes have members that these do not need.
set_source_files_properties(addresses.cpp processes.cpp
  PROPERTIES COMPILE_OPTIONS -Wno-unused-private-field)
