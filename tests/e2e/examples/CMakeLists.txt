ddg_add_process_test(examples.duck duck_test.py IMPORTS examples ARGS $<TARGET_FILE:duckduckgoose>)
