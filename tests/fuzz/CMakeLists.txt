# Each fuzz target is one file, LIBRARY_WHAT.cpp, that defines LLVMFuzzerTestOneInput. It links to
# ddg_LIBRARY, and its corpus is in corpus/LIBRARY_WHAT/.
#
# libFuzzer is guided by branch coverage. Only these files are instrumented, because that slows down
# both compiling and running. The options are equivalent to `fuzzer-no-link`, which would need its
# own precompiled header.
set(count_branches
  -fsanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table,stack-depth
  -fno-builtin-memcmp -fno-builtin-bcmp)

file(GLOB targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_*.cpp)
foreach(source IN LISTS targets)
  get_filename_component(name ${source} NAME_WE)
  string(REGEX REPLACE "_.*" "" library ${name})
  ddg_add_fuzzer(${name} ${source} ddg_${library})
  target_compile_options(${name}_fuzz PRIVATE ${count_branches})
  target_compile_options(ddg_${library} PRIVATE ${count_branches})
endforeach()
