find_program(DDG_CLANG_FORMAT clang-format-19 REQUIRED)
find_program(DDG_SHELLCHECK shellcheck REQUIRED)

ddg_add_python_test(lint.tree tree.py TIMEOUT 600 ARGS ${PROJECT_SOURCE_DIR})
ddg_add_python_test(lint.tree_test tree_test.py TIMEOUT 600)
ddg_add_python_test(lint.python python.py TIMEOUT 600 ARGS ${PROJECT_SOURCE_DIR})
ddg_add_python_test(lint.python_test python_test.py TIMEOUT 600)
ddg_add_python_test(lint.cached_compiler cached_compiler_test.py TIMEOUT 600
  ARGS ${PROJECT_SOURCE_DIR})
ddg_add_python_test(lint.progress progress_test.py TIMEOUT 600 ARGS ${PROJECT_SOURCE_DIR})
add_test(NAME lint.format COMMAND sh -c
  "find src simulator library tests bench examples -regex '.*[.][ch]\\(pp\\)?' -print0 | \
   xargs -0 '${DDG_CLANG_FORMAT}' --dry-run --Werror"
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME lint.shellcheck COMMAND sh -c
  "exec '${DDG_SHELLCHECK}' --external-sources --source-path=SCRIPTDIR $(find scripts -type f ! -name '*.py') cmake/cached_compiler .ci/run packaging/*.sh packaging/duckduckgoose-apps packaging/rpm/*.sh packaging/debian/p*"
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(lint.format lint.shellcheck PROPERTIES TIMEOUT 600 LABELS quick)
