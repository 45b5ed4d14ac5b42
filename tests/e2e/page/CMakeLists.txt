# The page in a real browser. Only scripts/nightly installs one.
ddg_add_process_test(page.browser page_test.py ARGS $<TARGET_FILE:duckduckgoose>)
ddg_add_process_test(page.services services_test.py ARGS $<TARGET_FILE:duckduckgoose>)
set_tests_properties(page.browser page.services PROPERTIES
  SKIP_REGULAR_EXPRESSION "^chromium is not installed")
