find_package(GTest 1.12 REQUIRED)
# Prefer the system Python, because the distribution's packages install their modules for it.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin REQUIRED)

cmake_path(APPEND CMAKE_CURRENT_SOURCE_DIR support/main.cpp OUTPUT_VARIABLE ddg_test_main)

file(GLOB present CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  */CMakeLists.txt e2e/*/CMakeLists.txt lint/*/CMakeLists.txt
  unit/*/CMakeLists.txt unit/supervise/*/CMakeLists.txt)
list(TRANSFORM present REPLACE "/CMakeLists.txt" "")

# Each build type runs only the tests that it is meant for; see docs/internals/testing.md. `lint` means only
# that directory itself, not its subdirectories.
if(DDG_SANITIZE STREQUAL "thread")
  list(FILTER present INCLUDE REGEX "^(e2e/library|unit/(net|node|os|trust))$")
elseif(DDG_SANITIZE)
  list(REMOVE_ITEM present mutants)
else()
  list(REMOVE_ITEM present fuzz lint)
endif()

if(NOT DDG_ALL_TESTS)
  set(ddg_omitted_tests compat e2e/page fuzz lint machine_faults mutants packaging)
  list(REMOVE_ITEM present ${ddg_omitted_tests})
endif()

# The mutants rebuild the tests from other directories.
if("mutants" IN_LIST present)
  list(REMOVE_ITEM present mutants)
  list(APPEND present mutants)
endif()

foreach(folder IN LISTS present)
  ddg_add_folder(${folder})
endforeach()

if(NOT DDG_SANITIZE STREQUAL "thread")
  include(process_tests)
endif()
