foreach(name compare page)
  ddg_add_python_test(bench.${name} ${name}_test.py IMPORTS bench)
endforeach()
