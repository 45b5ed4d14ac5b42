cmake_minimum_required(VERSION 3.25)
project(duckduckgoose VERSION 0.1.0 LANGUAGES C CXX)

option(DDG_TESTS "Build the tests" ON)
option(DDG_UNIT_TESTS "Build the tests of parts too, not only those of whole programs" ON)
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
include(testing)
include(folders)

add_subdirectory(src)
add_subdirectory(packaging)
add_subdirectory(simulator)
if(NOT DDG_SANITIZE)
  add_subdirectory(bench)
endif()

if(DDG_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
