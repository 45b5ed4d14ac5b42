# The page in a real browser. Only scripts/nightly installs one.
ddg_add_process_test(page.browser page_test.py ARGS $<TARGET_FILE:duckduckgoose>)
set_tests_properties(page.browser PROPERTIES
  SKIP_REGULAR_EXPRESSION "^chromium is not installed")
