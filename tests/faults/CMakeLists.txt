foreach(name history overlap watch)
  ddg_add_python_test(faults.${name} ${name}_test.py)
endforeach()

# These test the binary as users run it, without the slow sanitizers. scripts/nightly runs ten times
# as many rounds.
if(NOT DDG_SANITIZE)
  set(program $<TARGET_FILE:duckduckgoose>)
  add_executable(worker worker.cpp)
  ddg_add_process_test(faults.rounds rounds.py LONG LABEL slow ARGS ${program} --rounds 100)
  ddg_add_process_test(faults.sizes sizes.py LABEL slow ARGS ${program})
  ddg_add_process_test(faults.hosts hosts.py LABEL slow ARGS ${program})
  ddg_add_process_test(faults.addresses addresses.py LABEL slow
    ARGS ${program} Settings OtherPrograms Refusals)
  # A handover has only 100 ms before the old goose resets the connections.
  ddg_add_process_test(faults.connections addresses.py TIMED LABEL slow ARGS ${program} Addresses)
  ddg_add_process_test(faults.guard guard.py LABEL slow ARGS ${program})
  ddg_add_process_test(faults.address_rounds address_rounds.py LABEL slow
    ARGS ${program} --rounds 16 --late 10)
  ddg_add_process_test(faults.store_addresses store_addresses.py LABEL slow ARGS ${program})
  ddg_add_process_test(faults.link_state link_state.py LABEL slow ARGS ${program})
  ddg_add_process_test(faults.flood flood.py LONG LABEL slow ARGS ${program})
  # After an 8 s outage, TCP alone would need about 5 s more to recover.
  ddg_add_process_test(faults.outages outages.py TIMED LABEL slow ARGS ${program} --seconds 8 --cut all,goose,duck
    --late 3)
  # The fraction of time with a goose depends on the machine. scripts/nightly requires 99%.
  ddg_add_process_test(faults.churn churn.py LABEL slow ARGS ${program} --seconds 20 --share 0)
  foreach(level pidns cgroup pid1 sweep)
    ddg_add_process_test(faults.run_${level} run_rounds.py LABEL slow
      ARGS ${program} $<TARGET_FILE:worker> --rounds 14 --contain ${level})
  endforeach()
  ddg_add_process_test(faults.run_apart run_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 14 --apart)
  ddg_add_process_test(faults.run_store run_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 16 --store --contain pidns)
  ddg_add_process_test(faults.names name_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 8 --names 4)
  ddg_add_process_test(faults.service_address_rounds service_address_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --rounds 6)
  foreach(behind witness pair)
    ddg_add_process_test(faults.nat_${behind} nat_rounds.py LABEL slow
      ARGS ${program} $<TARGET_FILE:worker> --behind ${behind} --rounds 2 --promise-ms 4000)
  endforeach()
  ddg_add_process_test(faults.afternoon afternoon.py TIMED LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --events 10)
  # Its 30 nodes have only seconds to restart the worker, so they need the machine to themselves.
  set_tests_properties(faults.afternoon PROPERTIES RUN_SERIAL TRUE)
  ddg_add_process_test(faults.only only_rounds.py LABEL slow
    ARGS ${program} $<TARGET_FILE:worker> --failovers 5)
endif()
