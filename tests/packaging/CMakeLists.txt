# Packages are built only from the release binaries.
if(DDG_SANITIZE)
  return()
endif()

ddg_add_process_test(packaging.order order_test.py LONG LABEL slow ARGS ${PROJECT_SOURCE_DIR})
ddg_add_process_test(packaging.manual manual_test.py ARGS $<TARGET_FILE:duckduckgoose>)

set(folder ${PROJECT_BINARY_DIR}/package)
add_test(NAME packaging.make COMMAND ${PROJECT_SOURCE_DIR}/scripts/package --built)
set_tests_properties(packaging.make PROPERTIES TIMEOUT 600 LABELS "slow;process" COST 300
  FIXTURES_SETUP packages)
ddg_add_process_test(packaging.package package_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose> ${folder})
ddg_add_process_test(packaging.installed installed_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose> ${folder})
ddg_add_process_test(packaging.machines machines.py LONG LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.recipes recipes.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.failover failover_test.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.priority priority_test.py LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.units units_test.py LONG LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.groups groups_test.py LONG LABEL slow ARGS ${folder})
ddg_add_process_test(packaging.oneshot oneshot_test.py LONG LABEL slow ARGS ${folder})
# scripts/test builds the earlier package before it starts the tests.
ddg_add_process_test(packaging.upgrade_services upgrade_test.py TIMED LABEL slow
  ARGS ${folder} ServicesFrom010)
ddg_add_process_test(packaging.upgrade_delay upgrade_test.py TIMED LABEL slow
  ARGS ${folder} GroupFrom010)
set(with_machines packaging.machines packaging.recipes packaging.units packaging.groups
  packaging.failover packaging.oneshot packaging.upgrade_services packaging.upgrade_delay
  packaging.priority)
set_tests_properties(packaging.package packaging.installed ${with_machines}
  PROPERTIES FIXTURES_REQUIRED packages)
# A start fails if systemd takes more than 3 s to respond, so fewer tests run beside these.
# packaging.oneshot runs four cases at once, and each of them reloads systemd.
set_tests_properties(${with_machines} PROPERTIES PROCESSORS 3)
set_tests_properties(packaging.oneshot PROPERTIES PROCESSORS 8)
ddg_add_process_test(packaging.static static_test.py LONG LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose-static>)

ddg_add_process_test(packaging.library library_test.py LABEL slow ARGS ${folder})
set_tests_properties(packaging.library PROPERTIES FIXTURES_REQUIRED packages)

ddg_add_process_test(packaging.install install_test.py LABEL slow
  ARGS ${PROJECT_BINARY_DIR} ${folder})
set_tests_properties(packaging.install PROPERTIES FIXTURES_REQUIRED packages)

ddg_add_process_test(packaging.hardening hardening_test.py LABEL slow
  ARGS $<TARGET_FILE:duckduckgoose-static> ${folder})
set_tests_properties(packaging.hardening PROPERTIES FIXTURES_REQUIRED packages)

# Releases are built on Debian 12. A package built on a newer system is not expected to work on
# Ubuntu 22.04.
execute_process(COMMAND getconf GNU_LIBC_VERSION OUTPUT_VARIABLE libc ERROR_QUIET)
if(libc MATCHES "^glibc 2\\.36")
  ddg_add_process_test(packaging.ubuntu ubuntu_test.py LABEL slow ARGS ${folder})
  set_tests_properties(packaging.ubuntu PROPERTIES FIXTURES_REQUIRED packages)
endif()
