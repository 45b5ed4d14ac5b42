# A program links the network, disk and processes of its machine, or those of simulator/fake/.
add_library(ddg_runner STATIC free_record.cpp local_node.cpp name_lease_source.cpp runner_process.cpp
  library_channel.cpp store_poller.cpp run.cpp start_socket.cpp store_lease_source.cpp)
target_link_libraries(ddg_runner PUBLIC ddg_elector ddg_names ddg_supervise)
