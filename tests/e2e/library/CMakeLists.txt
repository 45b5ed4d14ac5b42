add_library(library_rules STATIC rules.c)
target_include_directories(library_rules PUBLIC ${PROJECT_SOURCE_DIR}/library)
ddg_add_tests(library_tests SOURCES election_test.cpp exit_test.cpp rules_test.cpp
  LIBS library_rules ddg_names ddg_wire)
