# Enables all the hardening options of dpkg-buildflags(1), plus libstdc++'s bounds checks, because
# nodes read from the network and runners run as root. tests/packaging/hardening_test.py checks the
# resulting binaries. Sanitizer builds skip this: they check more, and _FORTIFY_SOURCE would hide
# calls from them.
if(DDG_SANITIZE)
  return()
endif()

add_compile_options(-fstack-protector-strong -fstack-clash-protection)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-mbranch-protection=standard)
endif()

# _FORTIFY_SOURCE requires optimisation. A distribution might have chosen its own level.
if(NOT "${CMAKE_C_FLAGS} ${CMAKE_CXX_FLAGS}" MATCHES _FORTIFY_SOURCE)
  add_compile_options(
    "$<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
endif()
add_compile_definitions(_GLIBCXX_ASSERTIONS)

# `now` makes the loader resolve all symbols at startup instead of during the first election.
add_link_options(LINKER:-z,relro LINKER:-z,now)
