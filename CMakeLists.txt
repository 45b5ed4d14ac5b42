cmake_minimum_required(VERSION 3.25)

# Without a word from the user this builds the program as it is released. CXXFLAGS and LDFLAGS count.
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, RelWithDebInfo, Debug or None")
set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG" CACHE STRING "Flags of the C++ compiler for Release")
set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile several files as one, which takes half the time")
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16 CACHE STRING "So many files are compiled as one")
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON CACHE BOOL "The installed program finds its OpenSSL")

project(duckduckgoose VERSION 0.3.0 LANGUAGES C CXX)

option(BUILD_TESTING "The usual name of DDG_TESTS" OFF)
option(DDG_TESTS "Build the quick tests and the simulator" OFF)
if(BUILD_TESTING)
  set(DDG_TESTS ON)  # also in a folder that was configured without tests before
endif()
option(DDG_UNIT_TESTS "Build the tests of parts too, not only those of whole programs" ON)
option(DDG_ALL_TESTS "Add the slow tests, which need root and scripts/bootstrap" OFF)
option(DDG_WERROR "Take warnings for errors" OFF)
set(DDG_SANITIZE "" CACHE STRING "Sanitizers for everything, as -fsanitize= takes them")

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(hardening)

# The library is for projects of others, so it is compiled as theirs are, without our warnings.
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

# Only developers need these programs, so they are built by their names, or with the tests.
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
