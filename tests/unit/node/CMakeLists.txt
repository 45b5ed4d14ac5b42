# These tests use real sockets, files and threads.
set(real event_stream_test.cpp history_test.cpp log_test.cpp)
ddg_add_tests(real_node_tests SOURCES ${real} LIBS ddg_node ddg_net ddg_disk ddg_processes)
target_include_directories(real_node_tests PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})

# These tests run on fake machines, so they use no threads.
if(NOT DDG_SANITIZE STREQUAL "thread")
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
  list(REMOVE_ITEM sources ${real})
  ddg_add_tests(node_tests SOURCES ${sources} LIBS ddg_cluster)
  target_include_directories(node_tests PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
endif()
