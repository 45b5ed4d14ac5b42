# Tests the web UI in a real browser. Only scripts/nightly installs one.
ddg_add_process_test(page.browser page_test.py ARGS $<TARGET_FILE:duckduckgoose>)
ddg_add_process_test(page.jobs jobs_test.py ARGS $<TARGET_FILE:duckduckgoose>)
ddg_add_process_test(page.services services_test.py ARGS $<TARGET_FILE:duckduckgoose>)
