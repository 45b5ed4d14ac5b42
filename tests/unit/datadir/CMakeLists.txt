ddg_add_tests(datadir_tests
  SOURCES crash_test.cpp damage_test.cpp directory_test.cpp failing_call_test.cpp format_test.cpp
    fresh_test.cpp hot_save_test.cpp reset_test.cpp wall_clock_test.cpp
  LIBS ddg_disk ddg_fake_disk)
target_compile_definitions(datadir_tests PRIVATE DDG_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
