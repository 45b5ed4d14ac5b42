# A program links the network, disk and processes of its machine, or those of simulator/pretended/.
add_library(ddg_runner STATIC free_record.cpp local_node.cpp name_permit.cpp process.cpp
  program_line.cpp requests.cpp run.cpp start_socket.cpp store_permit.cpp)
target_link_libraries(ddg_runner PUBLIC ddg_elector ddg_names ddg_node ddg_guard ddg_os ddg_store ddg_wire)
