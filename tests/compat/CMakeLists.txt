# A simulated future release of the node, for tests only. It links the usual libraries plus modified
# copies of a few of their files, which the linker uses instead of the originals.
set(weave ${CMAKE_CURRENT_SOURCE_DIR}/next_release.py)
set(woven_dir ${CMAKE_CURRENT_BINARY_DIR}/woven)
set(changed wire/frame.cpp node/peers/frame_link.cpp datadir/format.cpp)
list(TRANSFORM changed PREPEND ${PROJECT_SOURCE_DIR}/src/ OUTPUT_VARIABLE originals)
list(TRANSFORM changed PREPEND ${woven_dir}/ OUTPUT_VARIABLE woven)
set_source_files_properties(${originals} ${PROJECT_SOURCE_DIR}/src/wire/protocol.cpp
  TARGET_DIRECTORY ddg_wire ddg_node ddg_datadir PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_custom_command(
  OUTPUT ${woven}
  COMMAND ${Python3_EXECUTABLE} -B ${weave} ${PROJECT_SOURCE_DIR}/src ${woven_dir}
  DEPENDS ${weave} ${originals}
  COMMENT "Generating the sources of the next release"
  VERBATIM)

add_executable(next_release next_release.cpp ${PROJECT_SOURCE_DIR}/src/cli/main.cpp ${woven})
target_include_directories(next_release PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(next_release PRIVATE ddg_version ddg_cli)
set_source_files_properties(${woven}
  PROPERTIES COMPILE_OPTIONS -Wno-unused-parameter)  # the changes leave some unused
set_target_properties(next_release PROPERTIES EXPORT_COMPILE_COMMANDS OFF)  # some are in two targets
