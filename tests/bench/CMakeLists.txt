foreach(name compare page)
  add_test(NAME bench.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(bench.${name} PROPERTIES TIMEOUT 60 LABELS quick)
endforeach()
