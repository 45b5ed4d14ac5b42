# All programs that the quick tests need.
add_custom_target(quick_tests DEPENDS duckduckgoose duckduckgoose-sim duckduckgoose_library)

# ddg_use_googletest(NAME): compiles the target NAME as a test. Optimisation is off, because there
# are many tests and they do not need to be fast. They all share one precompiled header.
function(ddg_use_googletest name)
  if(NOT TARGET ddg_googletest)
    add_library(ddg_googletest OBJECT ${ddg_test_main})
    # Without the second option, every std::move and std::forward becomes a function call.
    target_compile_options(ddg_googletest PUBLIC
      -O0 $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-ffold-simple-inlines>)
    target_link_libraries(ddg_googletest PUBLIC GTest::gmock GTest::gtest)
    target_include_directories(ddg_googletest PUBLIC ${PROJECT_SOURCE_DIR}/tests/support)
    target_precompile_headers(ddg_googletest PRIVATE
      <gmock/gmock.h> <gtest/gtest.h> <printers.hpp> ${ddg_common_headers})
  endif()
  target_link_libraries(${name} PRIVATE ddg_googletest)
  target_precompile_headers(${name} REUSE_FROM ddg_googletest)
endfunction()

# ddg_add_tests(NAME SOURCES file... [LIBS target...])
#
# Adds a GoogleTest executable and the ctest tests that run it. Without DDG_UNIT_TESTS, it is built
# only on request, and its tests are not run.
function(ddg_add_tests name)
  cmake_parse_arguments(arg "" "" "SOURCES;LIBS" ${ARGN})
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR
      "ddg_add_tests(${name}): missing SOURCES or unknown arguments: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_LIBS})
  ddg_use_googletest(${name})
  if(DDG_UNIT_TESTS)
    add_dependencies(quick_tests ${name})
    ddg_run_tests(${name} ${name})
  else()
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL TRUE)
  endif()
endfunction()

# ddg_run_tests(PROGRAM NAME [FILTER filter] [ENVIRONMENT variable...])
#
# Runs a GoogleTest executable in eight shards, NAME.1 to NAME.8. With one process per test,
# sanitizer builds would spend a third of their time starting processes.
function(ddg_run_tests program name)
  cmake_parse_arguments(arg "" "FILTER" "ENVIRONMENT" FILTER "*" ${ARGN})
  foreach(shard RANGE 1 8)
    math(EXPR index "${shard} - 1")
    add_test(NAME ${name}.${shard}
      COMMAND ${program} --gtest_brief=1 --gtest_filter=${arg_FILTER})
    set_tests_properties(${name}.${shard} PROPERTIES TIMEOUT 600 LABELS quick SKIP_RETURN_CODE 77
      ENVIRONMENT "GTEST_TOTAL_SHARDS=8;GTEST_SHARD_INDEX=${index};${arg_ENVIRONMENT}")
  endforeach()
endfunction()

# ddg_add_python_test(NAME SCRIPT [ARGS argument...] [IMPORTS folder] [LABEL quick|slow]
#                     [TIMEOUT seconds])
#
# Adds a ctest test that runs SCRIPT as a module of the `tests` package. IMPORTS is an additional
# directory in the repository from which the script imports modules.
function(ddg_add_python_test name script)
  cmake_parse_arguments(arg "" "IMPORTS;LABEL;TIMEOUT" "ARGS" LABEL quick TIMEOUT 60 ${ARGN})
  file(RELATIVE_PATH module ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${script})
  cmake_path(REMOVE_EXTENSION module)
  string(REPLACE "/" "." module ${module})
  set(path ${PROJECT_SOURCE_DIR})
  if(arg_IMPORTS)
    string(APPEND path ":${PROJECT_SOURCE_DIR}/${arg_IMPORTS}")
  endif()
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B -m ${module} ${arg_ARGS})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS ${arg_LABEL}
    SKIP_RETURN_CODE 77 ENVIRONMENT "PYTHONPATH=${path}")
endfunction()

# ddg_add_fuzzer(NAME SOURCE LIB...)
#
# Adds a fuzz target, and a test `fuzz.NAME` that runs it for FUZZ_SECONDS (an environment variable,
# 5 by default). The seed corpus is tests/fuzz/corpus/NAME. New inputs go to fuzz/found/NAME in the
# build directory, and crashing inputs to fuzz/crashes.
function(ddg_add_fuzzer name source)
  add_executable(${name}_fuzz ${source})
  target_link_libraries(${name}_fuzz PRIVATE ${ARGN})
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  set(found ${PROJECT_BINARY_DIR}/fuzz/found/${name})
  set(crashes ${PROJECT_BINARY_DIR}/fuzz/crashes)
  file(MAKE_DIRECTORY ${found} ${crashes})
  add_test(NAME fuzz.${name} COMMAND sh -c
    "exec \"$1\" -max_total_time=\"\${FUZZ_SECONDS:-5}\" -timeout=5 \
      -max_len=65536 -rss_limit_mb=1024 \
      -artifact_prefix=\"$2/${name}-\" -print_final_stats=1 -verbosity=0 \"$3\" \"$4\""
    fuzz $<TARGET_FILE:${name}_fuzz> ${crashes} ${found}
    ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties(fuzz.${name} PROPERTIES TIMEOUT 86400 LABELS slow)
endfunction()
