add_library(library_rules STATIC rules.c)
target_include_directories(library_rules PUBLIC ${PROJECT_SOURCE_DIR}/library)
ddg_add_tests(library_tests SOURCES election_test.cpp exit_test.cpp rules_test.cpp
  LIBS library_rules ddg_names ddg_wire)

if(DDG_SANITIZE)
  return()
endif()
ddg_add_process_test(library.project project_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose_library>)
ddg_add_process_test(library.python python_test.py ARGS $<TARGET_FILE:duckduckgoose_library>)
foreach(name examples programs turns)
  ddg_add_process_test(library.${name} ${name}_test.py LONG LABEL slow
    ARGS $<TARGET_FILE:duckduckgoose> $<TARGET_FILE:duckduckgoose_library>)
endforeach()
ddg_add_process_test(library.warm warm_test.py LONG LABEL slow ARGS $<TARGET_FILE:duckduckgoose>)
ddg_add_process_test(library.pip pip_test.py LABEL slow)
