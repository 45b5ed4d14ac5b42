# Prints the missing build dependencies, for distributions that scripts/bootstrap does not know.
# compile.cmake and tests/CMakeLists.txt require the same versions.
cmake_minimum_required(VERSION 3.25)
project(needs LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <expected>\nint main() { return *std::expected<int, int>{}; }"
  compiler_FOUND)
find_package(Boost 1.81 CONFIG QUIET)
find_package(fmt 9 QUIET)
find_package(CLI11 2.1 QUIET)
find_package(OpenSSL 3.0 QUIET)
find_package(GTest 1.12 QUIET)
foreach(it compiler Boost fmt CLI11 OpenSSL GTest)
  if(NOT ${it}_FOUND)
    message(STATUS "lacks ${it}")
  endif()
endforeach()
