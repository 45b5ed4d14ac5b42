# Tests with real processes. Each has its own directory and ports. Sanitizers slow down process
# startup, so only a few of these tests are quick.
set(quick completion demo founding help main_job members only unit unit_group)
set(long cordon death hooks job job_idioms job_status kubernetes membership probes recover run
  states takeover)
set(timed keeper left_behind survey)
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
list(FILTER scripts EXCLUDE REGEX "/(endless_loop|names|service|slow_save|slow_sweep)_test")  # see below
if(DDG_SANITIZE)  # The sanitizers turn mlockall(2) off.
  list(FILTER scripts EXCLUDE REGEX "/protection_test")
endif()
foreach(script IN LISTS scripts)
  string(REGEX REPLACE ".*/(.*)_test.py" "\\1" name ${script})
  set(label slow)
  if(name IN_LIST quick)
    set(label quick)
  endif()
  set(kind)
  if(name IN_LIST long)
    set(kind LONG)
  elseif(name IN_LIST timed)
    set(kind TIMED)
  endif()
  ddg_add_process_test(cli.${name} ${name}_test.py ${kind} LABEL ${label}
    ARGS $<TARGET_FILE:duckduckgoose>)
endforeach()

# Each class waits for DNS timeouts, so they run in parallel.
ddg_add_process_test(cli.names names_test.py TIMED ARGS $<TARGET_FILE:duckduckgoose> Names)
ddg_add_process_test(cli.names_dead_server names_test.py TIMED
  ARGS $<TARGET_FILE:duckduckgoose> DeadNameServer)

ddg_add_process_test(cli.service service_test.py LABEL slow ARGS $<TARGET_FILE:duckduckgoose>
  ${PROJECT_SOURCE_DIR}/packaging/duckduckgoose.service)

ddg_add_process_test(cli.commands_page commands_page.py ARGS $<TARGET_FILE:duckduckgoose>)

# These tests preload a library, but a sanitizer's runtime must be the first one loaded.
if(NOT DDG_SANITIZE)
  foreach(source endless_loop.cpp slow_save.cpp slow_sweep.cpp)
    cmake_path(GET source STEM name)
    add_library(${name} MODULE ${source})
    target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS})
    ddg_add_process_test(cli.${name} ${name}_test.py LABEL slow
      ARGS $<TARGET_FILE:duckduckgoose> $<TARGET_FILE:${name}>)
  endforeach()
endif()
