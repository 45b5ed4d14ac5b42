# Tests with real processes. Each has a folder and ports of its own. The sanitizers make the start of
# a process slow, so only a few of these tests are quick.
set(quick completion demo founding help main_job members names only unit unit_group)
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
list(FILTER scripts EXCLUDE REGEX "/(endless_loop|service|slow_save|slow_sweep)_test")  # see below
foreach(script IN LISTS scripts)
  string(REGEX REPLACE ".*/(.*)_test.py" "\\1" name ${script})
  set(label slow)
  if(name IN_LIST quick)
    set(label quick)
  endif()
  ddg_add_process_test(cli.${name} ${name}_test.py LABEL ${label}
    ARGS $<TARGET_FILE:duckduckgoose>)
endforeach()
set_tests_properties(cli.run PROPERTIES COST 200)  # takes longest, so it starts first

ddg_add_process_test(cli.service service_test.py LABEL slow ARGS $<TARGET_FILE:duckduckgoose>
  ${PROJECT_SOURCE_DIR}/packaging/duckduckgoose.service)

ddg_add_process_test(cli.commands_page commands_page.py ARGS $<TARGET_FILE:duckduckgoose>)

# The library of a sanitizer must be the first one of a process, and these are preloaded.
if(NOT DDG_SANITIZE)
  foreach(source endless_loop.cpp slow_save.cpp slow_sweep.cpp)
    cmake_path(GET source STEM name)
    add_library(${name} MODULE ${source})
    target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS})
    ddg_add_process_test(cli.${name} ${name}_test.py LABEL slow
      ARGS $<TARGET_FILE:duckduckgoose> $<TARGET_FILE:${name}>)
  endforeach()
endif()
