# Builds the tests and the simulator from a copy of the sources that contains every mutant in
# mutants.txt. DUCK_MUTANT selects one at run time. With a mutant selected, the test that
# mutants.txt lists for it must fail.

set(weave ${CMAKE_CURRENT_SOURCE_DIR}/weave.py)
set(listing ${CMAKE_CURRENT_SOURCE_DIR}/mutants.txt)
set(woven_dir ${CMAKE_CURRENT_BINARY_DIR}/woven)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${weave} ${listing})

set(mutated raft/*.?pp jobs/*.?pp membership/*.?pp names/*.?pp node/*.?pp supervise/*.?pp datadir/*.?pp log/*.cpp
  elector/lease_elector.cpp elector/library_granter.cpp os/*.cpp runner/*.cpp net/local.cpp systemd/*.cpp cli/*.cpp
  health/findings*.cpp)
list(TRANSFORM mutated PREPEND ${PROJECT_SOURCE_DIR}/src/)
file(GLOB_RECURSE sources RELATIVE ${PROJECT_SOURCE_DIR}/src CONFIGURE_DEPENDS ${mutated})
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/src/ OUTPUT_VARIABLE originals)
list(TRANSFORM sources PREPEND ${woven_dir}/ OUTPUT_VARIABLE woven)
list(APPEND woven ${woven_dir}/mutant.hpp)  # the names of all mutants
add_custom_command(
  OUTPUT ${woven}
  COMMAND ${Python3_EXECUTABLE} ${weave} ${listing} ${PROJECT_SOURCE_DIR}/src ${woven_dir} ${sources}
  DEPENDS ${weave} ${listing} ${originals}
  COMMENT "Weaving the mutants"
  VERBATIM)

set(units ${woven})
list(FILTER units INCLUDE REGEX "\\.cpp$")
set(keeper_folders supervise/keeper)
set(node_folders "(node|log|supervise/driver|supervise/supervisor)")
foreach(name elector node keeper datadir os runner net systemd cli health)
  set(folders ${name})
  if(${name}_folders)
    set(folders ${${name}_folders})
  endif()
  set(${name}_units ${units})
  list(FILTER ${name}_units INCLUDE REGEX "/woven/${folders}/")
  list(FILTER units EXCLUDE REGEX "/woven/${folders}/")
endforeach()
add_library(ddg_mutated OBJECT ${units})
target_include_directories(ddg_mutated BEFORE PUBLIC ${woven_dir})
target_compile_options(ddg_mutated PUBLIC -Wno-error)
target_link_libraries(ddg_mutated PUBLIC ddg_base)
# The mutants keep exceptions. If one makes std::get() throw, its test must fail instead of aborting.
target_precompile_headers(ddg_mutated PRIVATE ${ddg_common_headers})

# mutated/NAME: the program NAME, built from the copy.
function(ddg_add_mutated name)
  add_executable(mutated_${name} ${ARGN})
  target_link_libraries(mutated_${name} PRIVATE ddg_mutated)
  # The linker might also load an object without mutants, if only for a template instantiation.
  target_link_options(mutated_${name} PRIVATE -Wl,-z,muldefs)
  # Must come before src/, which has the unmutated versions of the same headers.
  target_include_directories(mutated_${name} BEFORE PRIVATE ${woven_dir})
  set_target_properties(mutated_${name} PROPERTIES
    OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/mutated
    EXPORT_COMPILE_COMMANDS OFF)  # avoids checking the same sources twice
endfunction()

foreach(folder raft jobs membership keeper_core names)
  get_target_property(tests ${folder}_tests SOURCES)
  get_target_property(home ${folder}_tests SOURCE_DIR)
  list(TRANSFORM tests PREPEND ${home}/)
  ddg_add_mutated(${folder}_tests ${tests})
  ddg_use_googletest(mutated_${folder}_tests)
  add_test(NAME mutants.none.${folder} COMMAND mutated_${folder}_tests --gtest_brief=1)
  set_tests_properties(mutants.none.${folder} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()

# The mutated objects come before the unmutated libraries, because the linker uses the first
# definition of each function.
foreach(folder node runner datadir)
  add_library(ddg_mutated_${folder} OBJECT ${${folder}_units})
  target_include_directories(ddg_mutated_${folder} BEFORE PRIVATE ${woven_dir})
  target_link_libraries(ddg_mutated_${folder} PRIVATE ddg_${folder})
  target_compile_options(ddg_mutated_${folder} PRIVATE -Wno-error -Wno-dangling-else)
  set_target_properties(ddg_mutated_${folder} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  target_precompile_headers(ddg_mutated_${folder} REUSE_FROM ddg_mutated)
endforeach()

# The keeper is compiled into its tests.
list(FILTER keeper_units EXCLUDE REGEX "/system_host\\.cpp$")  # the system calls of a real keeper
get_target_property(tests keeper_tests SOURCES)
ddg_add_mutated(keeper_tests ${tests} ${keeper_units})
target_link_libraries(mutated_keeper_tests PRIVATE ddg_fake)
ddg_add_mutated(death_notice_tests ${PROJECT_SOURCE_DIR}/tests/unit/supervise/keeper/death_notice_test.cpp
  ${woven_dir}/supervise/keeper/death_notice.cpp)
target_link_libraries(mutated_death_notice_tests PRIVATE ddg_os)
get_target_property(tests datadir_tests SOURCES)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/unit/datadir/)
ddg_add_mutated(datadir_tests ${tests})
target_link_libraries(mutated_datadir_tests PRIVATE ddg_mutated_datadir ddg_fake_disk)
target_compile_definitions(mutated_datadir_tests PRIVATE DDG_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
foreach(name keeper death_notice datadir)
  ddg_use_googletest(mutated_${name}_tests)
  add_test(NAME mutants.none.${name} COMMAND mutated_${name}_tests --gtest_brief=1)
  set_tests_properties(mutants.none.${name} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()

# Complete nodes in the simulator.
ddg_add_mutated(duckduckgoose-sim ${PROJECT_SOURCE_DIR}/simulator/program/main.cpp ${elector_units}
  ${keeper_units})
get_target_property(tests cluster_tests SOURCES)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/unit/simulator/)
ddg_add_mutated(cluster_tests ${tests})
ddg_use_googletest(mutated_cluster_tests)
foreach(name duckduckgoose-sim cluster_tests)
  target_link_libraries(mutated_${name} PRIVATE ddg_mutated_node ddg_mutated_runner ddg_sim_commands)
endforeach()
file(GLOB scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/unit/simulator/scenarios/*.txt)
add_test(NAME mutants.none.cluster COMMAND mutated_cluster_tests --gtest_brief=1)
add_test(NAME mutants.none.scenarios COMMAND mutated_duckduckgoose-sim run ${scenarios})
add_test(NAME mutants.none.nodes COMMAND mutated_duckduckgoose-sim nodes --seeds 200)
add_test(NAME mutants.none.job_seeds COMMAND mutated_duckduckgoose-sim nodes --jobs --seeds 30)
set_tests_properties(mutants.none.scenarios mutants.none.nodes mutants.none.job_seeds mutants.none.cluster
  PROPERTIES TIMEOUT 600 LABELS quick)

# The runner on a fake machine, and the node's handling of services.
file(GLOB tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/unit/runner/*.cpp)
ddg_add_mutated(runner_tests ${tests})
target_link_libraries(mutated_runner_tests PRIVATE ddg_mutated_runner)
file(GLOB tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/unit/node/*.cpp)
list(FILTER tests INCLUDE REGEX
  "/(dead_program_test|dead_runner_test|disable_test|greeting_test|keeper_channel_test|name_history_test|nat_test|test_cluster|runner_server_test|service_defaults_test|strangers_test)\\.cpp$")
ddg_add_mutated(node_tests ${tests})
ddg_add_mutated(supervisor_tests
  ${PROJECT_SOURCE_DIR}/tests/unit/supervise/supervisor/restart_policy_test.cpp
  ${PROJECT_SOURCE_DIR}/tests/unit/supervise/supervisor/supervisor_test.cpp)
foreach(name runner node supervisor)
  target_link_libraries(mutated_${name}_tests PRIVATE ddg_mutated_node ddg_cluster)
endforeach()

# Tests with real processes.
set(tests change_hook_test.cpp orphan_reaper_test.cpp processes_test.cpp)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/unit/os/)
ddg_add_mutated(os_tests ${tests} ${os_units})
target_link_libraries(mutated_os_tests PRIVATE ddg_processes)

# Mutates individual files of a directory. Here too, the linker uses the first definition of each
# function. Nothing in the library can safely call these functions directly, because g++ lets a
# caller assume that registers unused by the library's own copy are preserved.
function(ddg_add_partly_mutated name folder)
  ddg_add_mutated(${name} ${ARGN})
  target_link_libraries(mutated_${name} PRIVATE ddg_${folder})
endfunction()
set(commands ${cli_units})
list(FILTER commands INCLUDE REGEX "/(handover|only|spread)\\.cpp$")
list(FILTER systemd_units INCLUDE REGEX "/(daemon_status|drop_in|skipped_stop|unit_group|unit_report|unit_stop)\\.cpp$")
get_target_property(tests elector_tests SOURCES)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/unit/elector/)
ddg_add_partly_mutated(elector_tests elector ${tests} ${elector_units})
ddg_add_partly_mutated(net_tests net ${PROJECT_SOURCE_DIR}/tests/unit/net/local_test.cpp ${net_units})
set(tests daemon_status_test.cpp drop_in_test.cpp unit_stop_test.cpp)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/unit/systemd/)
ddg_add_partly_mutated(systemd_tests systemd ${tests} ${systemd_units})
ddg_add_partly_mutated(cli_tests cli ${PROJECT_SOURCE_DIR}/tests/unit/cli/findings_test.cpp ${health_units})
ddg_add_partly_mutated(duckduckgoose cli ${PROJECT_SOURCE_DIR}/src/cli/main.cpp ${commands})
target_link_libraries(mutated_duckduckgoose PRIVATE ddg_mutated_node)

foreach(name elector runner node supervisor os net systemd cli)
  ddg_use_googletest(mutated_${name}_tests)
  add_test(NAME mutants.none.${name} COMMAND mutated_${name}_tests --gtest_brief=1)
  set_tests_properties(mutants.none.${name} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()

# Each mutant's tests must fail. The mutants.none tests above check that they pass without it.
execute_process(COMMAND ${Python3_EXECUTABLE} -B ${weave} ${listing}
  OUTPUT_VARIABLE tests COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${tests}")
