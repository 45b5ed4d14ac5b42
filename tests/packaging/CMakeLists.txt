# The packages are made only of the release programs.
if(DDG_SANITIZE)
  return()
endif()

ddg_add_process_test(packaging.order order_test.py LABEL slow ARGS ${PROJECT_SOURCE_DIR})
ddg_add_process_test(packaging.manual manual_test.py ARGS $<TARGET_FILE:duckduckgoose>)

set(folder ${PROJECT_BINARY_DIR}/package)
add_test(NAME packaging.make COMMAND ${PROJECT_SOURCE_DIR}/scripts/package --built)
set_tests_properties(packaging.make PROPERTIES TIMEOUT 600 LABELS slow FIXTURES_SETUP packages)
ddg_add_process_test(packaging.package package_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose> ${folder})
ddg_add_process_test(packaging.installed installed_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose> ${folder})
ddg_add_process_test(packaging.machines machines.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.recipes recipes.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.units units_test.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.groups groups_test.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.oneshot oneshot_test.py LABEL slow ARGS ${folder})
# They may have to build the earlier program first, beside all other tests.
ddg_add_process_test(packaging.upgrade upgrade_test.py LABEL slow TIMEOUT 1800
  ARGS ${folder} WithDropIns)
ddg_add_process_test(packaging.upgrade_services upgrade_test.py LABEL slow TIMEOUT 1800
  ARGS ${folder} WithEachKindOfService)
ddg_add_process_test(packaging.upgrade_delay upgrade_test.py LABEL slow TIMEOUT 1800
  ARGS ${folder} WithTakeoverDelay)
set(with_machines packaging.machines packaging.recipes packaging.units packaging.groups
  packaging.oneshot packaging.upgrade packaging.upgrade_services packaging.upgrade_delay)
set_tests_properties(packaging.package packaging.installed ${with_machines}
  PROPERTIES FIXTURES_REQUIRED packages)
ddg_add_process_test(packaging.static static_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose-static>)
set(skipped "^unshare: unshare failed" "is no clone of the repository" "git cannot fetch it"
  "the machines of this test need root" "apt has no source of Debian")
set_tests_properties(packaging.static ${with_machines}
  PROPERTIES SKIP_REGULAR_EXPRESSION "${skipped}")

ddg_add_process_test(packaging.library library_test.py LABEL slow ARGS ${folder})
set_tests_properties(packaging.library PROPERTIES FIXTURES_REQUIRED packages)

ddg_add_process_test(packaging.install install_test.py LABEL slow
  ARGS ${PROJECT_BINARY_DIR} ${folder})
set_tests_properties(packaging.install PROPERTIES FIXTURES_REQUIRED packages)

ddg_add_process_test(packaging.hardening hardening_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose-static> ${folder})
set_tests_properties(packaging.hardening PROPERTIES FIXTURES_REQUIRED packages)
