add_library(wire_examples STATIC examples.cpp real_messages.cpp)
target_link_libraries(wire_examples PUBLIC ddg_wire)

ddg_add_tests(wire_tests
  SOURCES
    address_test.cpp cause_test.cpp duration_test.cpp events_test.cpp frame_refusals_test.cpp
    frame_test.cpp history_test.cpp ids_test.cpp input_test.cpp runner_protocol_test.cpp logfmt_test.cpp metrics_test.cpp names_status_test.cpp
    protocol_doc_test.cpp record_json_test.cpp request_test.cpp status_test.cpp check_url_test.cpp
  LIBS wire_examples)
target_compile_definitions(wire_tests PRIVATE DDG_DOCS="${PROJECT_SOURCE_DIR}/docs")

add_executable(wire_frames_tool frames_tool.cpp)
target_link_libraries(wire_frames_tool PRIVATE wire_examples)
add_dependencies(quick_tests wire_frames_tool)

if(NOT DDG_UNIT_TESTS)
  return()
endif()
add_test(NAME wire.schema COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/schema_test.py
  $<TARGET_FILE:wire_frames_tool> ${PROJECT_SOURCE_DIR}/docs)
set_tests_properties(wire.schema PROPERTIES TIMEOUT 600 LABELS quick)
