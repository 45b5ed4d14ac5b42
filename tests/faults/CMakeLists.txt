foreach(name history overlap watch)
  ddg_add_python_test(outside.${name} ${name}_test.py)
endforeach()

# Tests of the program as users run it, without the slow sanitizers. scripts/nightly plays ten times
# as many rounds.
if(NOT DDG_SANITIZE)
  set(program $<TARGET_FILE:duckduckgoose>)
  add_executable(worker worker.cpp)
  ddg_add_process_test(outside.rounds rounds.py LABEL slow ARGS ${program} --rounds 100)
  ddg_add_process_test(outside.sizes sizes.py LABEL slow ARGS ${program})
  ddg_add_process_test(outside.hosts hosts.py LABEL slow ARGS ${program})
  ddg_add_process_test(outside.addresses addresses.py LABEL slow ARGS ${program})
  ddg_add_process_test(outside.guard guard.py LABEL slow ARGS ${program})
  ddg_add_process_test(outside.address_rounds address_rounds.py LABEL slow
    ARGS ${program} --rounds 16 --late 10)
  ddg_add_process_test(outside.store_addresses store_addresses.py LABEL slow ARGS ${program})
  set_tests_properties(outside.store_addresses PROPERTIES SKIP_REGULAR_EXPRESSION "^unshare: unshare failed")
  ddg_add_process_test(outside.flood flood.py LABEL slow ARGS ${program})
  set_tests_properties(outside.addresses outside.guard outside.address_rounds outside.hosts
    PROPERTIES SKIP_REGULAR_EXPRESSION "^unshare: unshare failed")
  # After an outage of 8 s TCP alone would need some 5 s more.
  ddg_add_process_test(outside.outages outages.py LABEL slow ARGS ${program} --seconds 8 --cut all,goose,duck
    --late 3)
  set_tests_properties(outside.outages PROPERTIES SKIP_REGULAR_EXPRESSION "^unshare: unshare failed")
  # For how much of the time there is a goose depends on the machine. scripts/nightly demands 99 %.
  ddg_add_process_test(outside.churn churn.py LABEL slow ARGS ${program} --seconds 20 --share 0)
  foreach(level pidns cgroup pid1 sweep)
    ddg_add_process_test(outside.run_${level} run_rounds.py LABEL slow
      ARGS ${program} $<TARGET_FILE:worker> --rounds 14 --contain ${level})
    set_tests_properties(outside.run_${level} PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped: ")
  endforeach()
  ddg_add_process_test(outside.run_apart run_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 14 --apart)
  set_tests_properties(outside.run_apart PROPERTIES SKIP_REGULAR_EXPRESSION "^unshare: unshare failed")
  ddg_add_process_test(outside.run_store run_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 16 --store --contain pidns)
  set_tests_properties(outside.run_store PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped: ")
  ddg_add_process_test(outside.names name_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 8 --names 4)
  set_tests_properties(outside.names PROPERTIES SKIP_REGULAR_EXPRESSION "^unshare: unshare failed")
  ddg_add_process_test(outside.afternoon afternoon.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --events 10)
  set_tests_properties(outside.afternoon PROPERTIES SKIP_REGULAR_EXPRESSION "^unshare: unshare failed")
  ddg_add_process_test(outside.only only_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --failovers 5)
endif()
