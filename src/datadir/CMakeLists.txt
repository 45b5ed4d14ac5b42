add_library(ddg_datadir STATIC ${CMAKE_CURRENT_BINARY_DIR}/version.cpp
  directory.cpp error.cpp files.cpp format.cpp fresh.cpp opening.cpp reading.cpp values.cpp)
target_link_libraries(ddg_datadir PUBLIC ddg_fmt ddg_raft)
# User-facing binaries use a different version.cpp; see src/CMakeLists.txt.
set(version ${PROJECT_VERSION})
configure_file(version.cpp.in version.cpp @ONLY)
# fresh.cpp needs random_bits(), which not every binary links.
set_source_files_properties(fresh.cpp ${CMAKE_CURRENT_BINARY_DIR}/version.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Real files and randomness. The simulator replaces these with fakes.
add_library(ddg_disk STATIC random.cpp system_files.cpp)
target_link_libraries(ddg_disk PUBLIC ddg_datadir)
