find_program(DDG_CLANG_FORMAT clang-format-19 REQUIRED)
find_program(DDG_SHELLCHECK shellcheck REQUIRED)

set(python ${Python3_EXECUTABLE} -B)
add_test(NAME tidy.tree COMMAND ${python} tree.py ${PROJECT_SOURCE_DIR}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME tidy.tree_test COMMAND ${python} tree_test.py
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME tidy.python COMMAND ${python} python.py ${PROJECT_SOURCE_DIR}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME tidy.python_test COMMAND ${python} python_test.py
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME tidy.cached_compiler
  COMMAND ${python} cached_compiler_test.py ${PROJECT_SOURCE_DIR}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME tidy.format COMMAND sh -c
  "find src simulator library tests bench examples -regex '.*[.][ch]\\(pp\\)?' -print0 | \
   xargs -0 '${DDG_CLANG_FORMAT}' --dry-run --Werror"
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.shellcheck COMMAND sh -c
  "exec '${DDG_SHELLCHECK}' --external-sources --source-path=SCRIPTDIR scripts/* cmake/cached_compiler .ci/run packaging/*.sh packaging/debian/p*"
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(
  tidy.tree tidy.tree_test tidy.python tidy.python_test tidy.cached_compiler tidy.format
  tidy.shellcheck
  PROPERTIES TIMEOUT 600 LABELS quick)
