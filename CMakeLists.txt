cmake_minimum_required(VERSION 3.25)

# By default, this builds the binary as it is released. CXXFLAGS and LDFLAGS are respected.
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, RelWithDebInfo, Debug or None")
set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG" CACHE STRING "C++ compiler flags for Release builds")
set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile several files as one, which halves the build time")
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16 CACHE STRING "Number of files to compile as one")
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON CACHE BOOL "Let the installed binary find its OpenSSL")

project(duckduckgoose VERSION 0.11.0 LANGUAGES C CXX)

option(BUILD_TESTING "Conventional alias for DDG_TESTS" OFF)
option(DDG_TESTS "Build the quick tests and the simulator" OFF)
if(BUILD_TESTING)
  set(DDG_TESTS ON)  # even if this build directory was first configured without tests
endif()
option(DDG_UNIT_TESTS "Build the unit tests as well as the end-to-end tests" ON)
option(DDG_ALL_TESTS "Add the slow tests, which need root and scripts/bootstrap" OFF)
option(DDG_WERROR "Treat warnings as errors" OFF)
set(DDG_SANITIZE "" CACHE STRING "Sanitizers for all targets, in the format of -fsanitize=")

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(hardening)

# Other projects embed the library, so compile it as they would, without our warning flags.
set(BUILD_SHARED_LIBS ON)
add_subdirectory(library)
unset(BUILD_SHARED_LIBS)

include(version)
include(compile)
include(compile_time)
include(testing)
include(folders)

add_subdirectory(src)
add_subdirectory(packaging)

# Only developers need these programs, so they are built only on request or with the tests.
if(NOT DDG_TESTS)
  set(by_name EXCLUDE_FROM_ALL)
endif()
add_subdirectory(simulator ${by_name})
if(NOT DDG_SANITIZE)
  add_subdirectory(bench ${by_name})
endif()

if(DDG_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
