# Checks compatibility with the interfaces and files of earlier releases; see README.md.
ddg_add_process_test(released.takes takes_test.py
  ARGS $<TARGET_FILE:duckduckgoose> $<TARGET_FILE:wire_frames_tool>)
ddg_add_process_test(released.data data_test.py LABEL slow ARGS $<TARGET_FILE:duckduckgoose>)
ddg_add_process_test(released.examples examples_test.py LABEL slow IMPORTS examples
  ARGS $<TARGET_FILE:duckduckgoose>)
