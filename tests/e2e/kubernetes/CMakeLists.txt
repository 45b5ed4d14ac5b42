ddg_add_tests(lease_tests SOURCES lease_test.cpp LIBS ddg_kubernetes)
target_compile_definitions(lease_tests PRIVATE DDG_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
