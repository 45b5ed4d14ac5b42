find_package(GTest 1.12 REQUIRED)
# The Python of the system comes first, because the modules of its packages belong to it.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin REQUIRED)

cmake_path(APPEND CMAKE_CURRENT_SOURCE_DIR support/main.cpp OUTPUT_VARIABLE ddg_test_main)

file(GLOB present CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  */CMakeLists.txt e2e/*/CMakeLists.txt lint/*/CMakeLists.txt
  unit/*/CMakeLists.txt unit/supervise/*/CMakeLists.txt)
list(TRANSFORM present REPLACE "/CMakeLists.txt" "")

# Each kind of build runs the tests for which it is made. docs/testing.md says which ones. `lint`
# means only that folder itself, not the folders in it.
if(DDG_SANITIZE STREQUAL "thread")
  list(FILTER present INCLUDE REGEX "^(e2e/library|unit/(net|node|os|trust))$")
elseif(DDG_SANITIZE)
  list(REMOVE_ITEM present mutants)
else()
  list(REMOVE_ITEM present fuzz lint)
endif()

if(NOT DDG_ALL_TESTS)
  list(REMOVE_ITEM present compat e2e/page fuzz lint mutants packaging)
endif()

# The mutants build the tests of other folders again.
if("mutants" IN_LIST present)
  list(REMOVE_ITEM present mutants)
  list(APPEND present mutants)
endif()

foreach(folder IN LISTS present)
  ddg_add_folder(${folder})
endforeach()
