# The packages are made only of the release programs.
if(DDG_SANITIZE)
  return()
endif()

ddg_add_process_test(packaging.order order_test.py LABEL slow ARGS ${PROJECT_SOURCE_DIR})

set(folder ${PROJECT_BINARY_DIR}/package)
add_test(NAME packaging.make COMMAND ${PROJECT_SOURCE_DIR}/scripts/package --built)
set_tests_properties(packaging.make PROPERTIES TIMEOUT 600 LABELS slow FIXTURES_SETUP packages)
ddg_add_process_test(packaging.package package_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose> ${folder})
ddg_add_process_test(packaging.installed installed_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose> ${folder})
ddg_add_process_test(packaging.machines machines.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.recipes recipes.py LABEL slow ARGS ${folder})
# It may have to build the earlier program first, beside all other tests.
ddg_add_process_test(packaging.upgrade upgrade_test.py LABEL slow TIMEOUT 1800 ARGS ${folder})
set_tests_properties(packaging.package packaging.installed packaging.machines packaging.recipes
  packaging.upgrade PROPERTIES FIXTURES_REQUIRED packages)
ddg_add_process_test(packaging.static static_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose-static>)
set_tests_properties(packaging.static packaging.machines packaging.recipes packaging.upgrade
  PROPERTIES SKIP_REGULAR_EXPRESSION
  "^unshare: unshare failed;is no clone of the repository;git cannot fetch it")

ddg_add_process_test(packaging.library library_test.py LABEL slow ARGS ${folder})
set_tests_properties(packaging.library PROPERTIES FIXTURES_REQUIRED packages)

ddg_add_process_test(packaging.install install_test.py LABEL slow
  ARGS ${PROJECT_BINARY_DIR} ${folder})
set_tests_properties(packaging.install PROPERTIES FIXTURES_REQUIRED packages)

ddg_add_process_test(packaging.hardening hardening_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose-static> ${folder})
set_tests_properties(packaging.hardening PROPERTIES FIXTURES_REQUIRED packages)
