# Keeps the build short. Most of the time goes into the standard library's templates, which every
# unit instantiates and optimises again. bench/build measures the result.

# By default, g++ collects garbage once its heap reaches 128 MB, and again whenever the heap
# doubles. With these values, most units need no collection, and the largest stay below 1 GiB.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(ddg_options INTERFACE
    --param=ggc-min-heapsize=550000 --param=ggc-min-expand=20)
endif()

# Each file still includes all headers that it needs. To check that, the preset `tidy` compiles
# without precompiled headers. Do not add the project's own headers: g++ 12 gains little from them.
#
# No file needs <iomanip>, but newer standard libraries include it from <chrono>, and a call to our
# own quoted() might then resolve to std::quoted. Including it here exposes that error with older
# libraries too.
set(ddg_common_headers
  <algorithm> <array> <chrono> <cstdint> <expected> <functional> <iomanip> <map> <memory> <optional>
  <ranges> <set> <span> <string> <string_view> <utility> <variant> <vector> <fmt/format.h>)

# A distribution's flags might require exceptions, as the `tidy` preset does.
string(REGEX MATCH -fexceptions ddg_keeps_exceptions "${CMAKE_CXX_FLAGS}")

# ddg_compile_lean(TARGET... [COLD])
#
# Compiles the targets without exceptions, and with shared precompiled headers. COLD is for code
# that mostly waits for other processes: a release build optimises it as little as it can without
# making the binary larger.
function(ddg_compile_lean)
  cmake_parse_arguments(arg COLD "" "" ${ARGN})
  foreach(target IN LISTS arg_UNPARSED_ARGUMENTS)
    if(NOT ddg_keeps_exceptions)
      target_compile_options(${target} PRIVATE -fno-exceptions)
    endif()
    target_compile_options(${target} PRIVATE $<$<AND:$<BOOL:${arg_COLD}>,$<CONFIG:Release>>:-Og>)

    # Precompiled headers work only with the options that they were compiled with.
    get_property(owner GLOBAL PROPERTY ddg_header_owner_${arg_COLD})
    if(owner)
      target_precompile_headers(${target} REUSE_FROM ${owner})
    else()
      target_precompile_headers(${target} PRIVATE ${ddg_common_headers})
      set_property(GLOBAL PROPERTY ddg_header_owner_${arg_COLD} ${target})
    endif()
  endforeach()
endfunction()

# ddg_allow_exceptions(FILE...): for the files of a lean target that have to catch an exception.
function(ddg_allow_exceptions)
  if(NOT ddg_keeps_exceptions)
    set_source_files_properties(${ARGN} PROPERTIES
      COMPILE_OPTIONS -fexceptions SKIP_PRECOMPILE_HEADERS ON)
  endif()
endfunction()

# ddg_unity_units(TARGET COUNT): compiles the target's files as COUNT units. Choose the smallest
# count at which each unit compiles in 1 GiB. Other build types keep smaller units, because debug
# information and sanitizers need more memory, and developers rebuild after every edit.
function(ddg_unity_units target count)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(LENGTH sources files)
  math(EXPR batch "(${files} + ${count} - 1) / ${count}")
  set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE ${batch})
endfunction()
