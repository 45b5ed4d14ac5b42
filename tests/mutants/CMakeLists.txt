# Builds the tests and the simulator from a copy of the sources that has every mutant of mutants.txt. DUCK_MUTANT
# chooses one at run time. With each mutant, the test that mutants.txt names must fail.

set(weave ${CMAKE_CURRENT_SOURCE_DIR}/weave.py)
set(listing ${CMAKE_CURRENT_SOURCE_DIR}/mutants.txt)
set(woven_dir ${CMAKE_CURRENT_BINARY_DIR}/woven)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${weave} ${listing})

file(GLOB_RECURSE sources RELATIVE ${PROJECT_SOURCE_DIR}/src CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/src/raft/*.?pp ${PROJECT_SOURCE_DIR}/src/membership/*.?pp
  ${PROJECT_SOURCE_DIR}/src/guard/*.?pp ${PROJECT_SOURCE_DIR}/src/names/*.?pp ${PROJECT_SOURCE_DIR}/src/node/*.?pp
  ${PROJECT_SOURCE_DIR}/src/elector/claim.cpp
  ${PROJECT_SOURCE_DIR}/src/keeper/*.?pp ${PROJECT_SOURCE_DIR}/src/store/*.?pp
  ${PROJECT_SOURCE_DIR}/src/os/*.cpp ${PROJECT_SOURCE_DIR}/src/runner/*.cpp
  ${PROJECT_SOURCE_DIR}/src/net/local.cpp ${PROJECT_SOURCE_DIR}/src/cli/*.cpp)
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
foreach(folder elector node keeper store os runner net cli)
  set(${folder}_units ${units})
  list(FILTER ${folder}_units INCLUDE REGEX "/woven/${folder}/")
  list(FILTER units EXCLUDE REGEX "/woven/${folder}/")
endforeach()
add_library(ddg_mutated OBJECT ${units})
target_include_directories(ddg_mutated BEFORE PUBLIC ${woven_dir})
target_compile_options(ddg_mutated PUBLIC -Wno-error)
ddg_precompile(ddg_mutated FROM ddg_raft)

# mutated/NAME: the program NAME, built from the copy.
function(ddg_add_mutated name)
  add_executable(mutated_${name} ${ARGN})
  target_link_libraries(mutated_${name} PRIVATE ddg_mutated)
  # Before src/, where the same headers lie without mutants.
  target_include_directories(mutated_${name} BEFORE PRIVATE ${woven_dir})
  set_target_properties(mutated_${name} PROPERTIES
    OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/mutated
    EXPORT_COMPILE_COMMANDS OFF)  # the sources that stand there twice are checked once
endfunction()

foreach(folder raft membership guard names)
  get_target_property(tests ${folder}_tests SOURCES)
  list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/${folder}/)
  ddg_add_mutated(${folder}_tests ${tests})
  ddg_use_googletest(mutated_${folder}_tests)
  add_test(NAME mutants.none.${folder} COMMAND mutated_${folder}_tests --gtest_brief=1)
  set_tests_properties(mutants.none.${folder} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()

# The objects with mutants stand before the libraries without them, because the linker takes the first copy of each
# function.
foreach(folder node runner store)
  add_library(ddg_mutated_${folder} OBJECT ${${folder}_units})
  target_include_directories(ddg_mutated_${folder} BEFORE PRIVATE ${woven_dir})
  target_link_libraries(ddg_mutated_${folder} PRIVATE ddg_${folder})
  target_compile_options(ddg_mutated_${folder} PRIVATE -Wno-error)
  set_target_properties(ddg_mutated_${folder} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  ddg_precompile(ddg_mutated_${folder} FROM ddg_raft)
endforeach()

# The keeper is compiled into its tests.
list(FILTER keeper_units EXCLUDE REGEX "/keep\\.cpp$")  # the system calls of a real keeper
get_target_property(tests keeper_tests SOURCES)
ddg_add_mutated(keeper_tests ${tests} ${keeper_units})
target_link_libraries(mutated_keeper_tests PRIVATE ddg_pretended)
ddg_add_mutated(death_notice_tests ${PROJECT_SOURCE_DIR}/tests/keeper/death_notice_test.cpp
  ${woven_dir}/keeper/death_notice.cpp)
target_link_libraries(mutated_death_notice_tests PRIVATE ddg_os)
get_target_property(tests store_tests SOURCES)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/store/)
ddg_add_mutated(store_tests ${tests})
target_link_libraries(mutated_store_tests PRIVATE ddg_mutated_store ddg_pretended_disk)
target_compile_definitions(mutated_store_tests PRIVATE DDG_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
foreach(name keeper death_notice store)
  ddg_use_googletest(mutated_${name}_tests)
  add_test(NAME mutants.none.${name} COMMAND mutated_${name}_tests --gtest_brief=1)
  set_tests_properties(mutants.none.${name} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()

# Whole nodes in the simulator.
ddg_add_mutated(duckduckgoose-sim ${PROJECT_SOURCE_DIR}/simulator/sim/main.cpp ${elector_units})
target_link_options(mutated_duckduckgoose-sim PRIVATE -Wl,-z,muldefs)
get_target_property(tests pond_tests SOURCES)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/sim/)
ddg_add_mutated(pond_tests ${tests})
ddg_use_googletest(mutated_pond_tests)
foreach(name duckduckgoose-sim pond_tests)
  target_link_libraries(mutated_${name} PRIVATE ddg_mutated_node ddg_mutated_runner ddg_pond)
endforeach()
file(GLOB scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/sim/scenarios/*.txt)
add_test(NAME mutants.none.pond COMMAND mutated_pond_tests --gtest_brief=1)
add_test(NAME mutants.none.scenarios COMMAND mutated_duckduckgoose-sim run ${scenarios})
add_test(NAME mutants.none.nodes COMMAND mutated_duckduckgoose-sim nodes --seeds 200)
set_tests_properties(mutants.none.scenarios mutants.none.nodes mutants.none.pond PROPERTIES
  TIMEOUT 600 LABELS quick)

# The runner on a pretended machine, and the names of a node.
file(GLOB tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/runner/*.cpp)
ddg_add_mutated(runner_tests ${tests})
target_link_libraries(mutated_runner_tests PRIVATE ddg_mutated_runner)
file(GLOB tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/node/*.cpp)
list(FILTER tests INCLUDE REGEX "/(attempts_test|name_turns_test|pond|runner_lines_test)\\.cpp$")
ddg_add_mutated(node_tests ${tests})
foreach(name runner node)
  target_link_libraries(mutated_${name}_tests PRIVATE ddg_mutated_node ddg_pond)
endforeach()

# The processes of this machine.
set(tests change_hook_test.cpp earlier_run_test.cpp)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/os/)
ddg_add_mutated(os_tests ${tests} ${os_units})
target_link_libraries(mutated_os_tests PRIVATE ddg_processes)

# Single files of a folder: the linker takes the first copy of each function here, too. Nothing in the library may call
# these functions directly, because g++ lets a caller rely on the registers that the copy beside it leaves alone.
function(ddg_add_partly_mutated name folder)
  ddg_add_mutated(${name} ${ARGN})
  target_link_libraries(mutated_${name} PRIVATE ddg_${folder})
  target_link_options(mutated_${name} PRIVATE -Wl,-z,muldefs)
endfunction()
set(commands ${cli_units})
list(FILTER commands INCLUDE REGEX "/(handover|only|spread)\\.cpp$")
list(FILTER cli_units INCLUDE REGEX "/findings")
get_target_property(tests elector_tests SOURCES)
list(TRANSFORM tests PREPEND ${PROJECT_SOURCE_DIR}/tests/elector/)
ddg_add_partly_mutated(elector_tests elector ${tests} ${elector_units})
ddg_add_partly_mutated(net_tests net ${PROJECT_SOURCE_DIR}/tests/net/local_test.cpp ${net_units})
ddg_add_partly_mutated(cli_tests cli ${PROJECT_SOURCE_DIR}/tests/cli/findings_test.cpp ${cli_units})
ddg_add_partly_mutated(duckduckgoose cli ${PROJECT_SOURCE_DIR}/src/cli/main.cpp ${commands})
target_link_libraries(mutated_duckduckgoose PRIVATE ddg_mutated_node)

foreach(name elector runner node os net cli)
  ddg_use_googletest(mutated_${name}_tests)
  add_test(NAME mutants.none.${name} COMMAND mutated_${name}_tests --gtest_brief=1)
  set_tests_properties(mutants.none.${name} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()

# With a mutant its tests must fail. Without one they must pass: mutants.none above.
execute_process(COMMAND ${Python3_EXECUTABLE} -B ${weave} ${listing}
  OUTPUT_VARIABLE tests COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${tests}")
