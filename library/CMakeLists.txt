# The client library, which tells a program when it holds a service. It depends only on libc. Use it
# with find_package(), FetchContent or add_subdirectory(), and link to duckduckgoose::duckduckgoose.
cmake_minimum_required(VERSION 3.18)
project(duckduckgoose_library VERSION 0.11.0 LANGUAGES C)

find_package(Threads REQUIRED)
add_library(duckduckgoose_library duckduckgoose.c)
add_library(duckduckgoose::duckduckgoose ALIAS duckduckgoose_library)
target_include_directories(duckduckgoose_library PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<INSTALL_INTERFACE:include>)
target_link_libraries(duckduckgoose_library PRIVATE Threads::Threads rt)
# The library runs a thread, so dlclose() must not unload it.
target_link_options(duckduckgoose_library PRIVATE -Wl,-z,nodelete)
set_target_properties(duckduckgoose_library PROPERTIES
  OUTPUT_NAME duckduckgoose EXPORT_NAME duckduckgoose VERSION ${PROJECT_VERSION} SOVERSION 0
  C_STANDARD 99 C_VISIBILITY_PRESET default POSITION_INDEPENDENT_CODE ON UNITY_BUILD OFF)

# Install nothing when the library is built as a subproject.
if(NOT CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  return()
endif()
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/duckduckgoose)
install(FILES duckduckgoose.h duckduckgoose.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(TARGETS duckduckgoose_library EXPORT targets)
install(EXPORT targets NAMESPACE duckduckgoose:: DESTINATION ${package})
file(WRITE ${PROJECT_BINARY_DIR}/duckduckgoose-config.cmake
[[include(CMakeFindDependencyMacro)
find_dependency(Threads)
include(${CMAKE_CURRENT_LIST_DIR}/targets.cmake)
]])
write_basic_package_version_file(duckduckgoose-config-version.cmake COMPATIBILITY SameMajorVersion)
file(WRITE ${PROJECT_BINARY_DIR}/duckduckgoose.pc.in
"prefix=@CMAKE_INSTALL_PREFIX@
Name: duckduckgoose
Description: Leader election library for DuckDuckGoose clusters
Version: ${PROJECT_VERSION}
Cflags: -I\${prefix}/${CMAKE_INSTALL_INCLUDEDIR}
Libs: -L\${prefix}/${CMAKE_INSTALL_LIBDIR} -lduckduckgoose
Libs.private: -pthread -lrt
")
install(FILES ${PROJECT_BINARY_DIR}/duckduckgoose-config.cmake
  ${PROJECT_BINARY_DIR}/duckduckgoose-config-version.cmake DESTINATION ${package})
# Configure the file at install time, because `cmake --install --prefix` can change the prefix.
install(CODE "configure_file([[${PROJECT_BINARY_DIR}/duckduckgoose.pc.in]]
  [[${PROJECT_BINARY_DIR}/duckduckgoose.pc]] @ONLY)")
install(FILES ${PROJECT_BINARY_DIR}/duckduckgoose.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
