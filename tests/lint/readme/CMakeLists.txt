ddg_add_python_test(readme.readme_test readme_test.py)

# Readers of the README use only the release binary.
if(NOT DDG_SANITIZE)
  ddg_add_process_test(readme.commands readme.py LABEL slow
    ARGS ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_BINARY_DIR})
  ddg_add_process_test(readme.install readme.py LABEL slow
    ARGS ${PROJECT_SOURCE_DIR}/docs/install.md ${PROJECT_BINARY_DIR})
  set_tests_properties(readme.commands readme.install PROPERTIES RUN_SERIAL TRUE)
endif()
