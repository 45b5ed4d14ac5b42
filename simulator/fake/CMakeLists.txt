# Also used by the state file tests.
add_library(ddg_fake_disk STATIC fake_disk.cpp)
target_link_libraries(ddg_fake_disk PUBLIC ddg_raft)

# Replaces ddg_net, ddg_disk and ddg_processes. A binary links either those libraries or this one.
add_library(ddg_fake STATIC
  addresses.cpp connection.cpp dialer.cpp http.cpp link.cpp local.cpp loop.cpp machine.cpp
  packets.cpp processes.cpp programs.cpp server.cpp world.cpp
  # This file only calls other classes in os/, which are faked here.
  ${PROJECT_SOURCE_DIR}/src/os/vip/vip_release.cpp)
target_link_libraries(ddg_fake
  PUBLIC ddg_fake_disk ddg_http ddg_os ddg_datadir ddg_trust ddg_wire ddg_raft)
# The real classes have members that the fakes do not use.
target_compile_options(ddg_fake PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-unused-private-field>)
