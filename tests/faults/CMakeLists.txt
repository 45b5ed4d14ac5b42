foreach(name driver failure_report history overlap status_client watch worker_output)
  ddg_add_python_test(faults.${name} ${name}_test.py)
endforeach()

if(NOT DDG_SANITIZE)
  add_executable(worker worker.cpp)
endif()
