# Packages are built only from the release binaries.
if(DDG_SANITIZE)
  return()
endif()

add_test(NAME packaging.make COMMAND ${PROJECT_SOURCE_DIR}/scripts/package --built)
set_tests_properties(packaging.make PROPERTIES TIMEOUT 600 LABELS "slow;process" COST 300
  FIXTURES_SETUP packages)
