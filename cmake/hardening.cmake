# All that dpkg-buildflags(1) calls hardening, and the bounds checks of libstdc++: a node reads from
# the network, and runners are root. tests/packaging/hardening_test.py looks for it in the files.
# The sanitizers check more than this, and _FORTIFY_SOURCE would hide calls from them.
if(DDG_SANITIZE)
  return()
endif()

add_compile_options(-fstack-protector-strong -fstack-clash-protection)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-mbranch-protection=standard)
endif()

# _FORTIFY_SOURCE needs the optimizer. A distribution may have chosen its own level.
if(NOT "${CMAKE_C_FLAGS} ${CMAKE_CXX_FLAGS}" MATCHES _FORTIFY_SOURCE)
  add_compile_options(
    "$<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
endif()
add_compile_definitions(_GLIBCXX_ASSERTIONS)

# With `now` the loader finds all functions at the start, and not in the first election.
add_link_options(LINKER:-z,relro LINKER:-z,now)
