# Compiler settings for all targets: language, warnings, sanitizers, linker and cache.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # We use no modules, and scanning disables unity builds.

include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <expected>\nint main() { return *std::expected<int, int>{}; }"
  DDG_HAS_EXPECTED)
if(NOT DDG_HAS_EXPECTED)
  unset(DDG_HAS_EXPECTED CACHE)  # The next run might use different flags.
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} cannot compile C++23 std::expected with these "
    "flags; use g++ 12, clang 19 or newer")
endif()

option(DDG_FAST_TOOLS "Use ccache and lld if they are installed" OFF)
if(DDG_FAST_TOOLS)
  find_program(DDG_CCACHE ccache)
  find_program(DDG_LLD ld.lld)
  mark_as_advanced(DDG_CCACHE DDG_LLD)
endif()
if(DDG_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${PROJECT_SOURCE_DIR}/cmake/cached_compiler ${PROJECT_SOURCE_DIR})
endif()

find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(fmt 9 REQUIRED)
find_package(CLI11 2.1 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)

# All targets get the same include paths, wherever the libraries are installed, because they share
# precompiled headers. tests/lint/tree.py defines which directory can include which library.
add_library(ddg_options INTERFACE)
target_include_directories(ddg_options INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_include_directories(ddg_options SYSTEM INTERFACE ${OPENSSL_INCLUDE_DIR}
  $<TARGET_PROPERTY:fmt::fmt-header-only,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(ddg_options INTERFACE Threads::Threads Boost::headers)
# src/os/fmt_library.cpp relies on fmt's internals, and has been checked with versions 9 to 12.
if(fmt_VERSION VERSION_GREATER_EQUAL 13)
  target_link_libraries(ddg_options INTERFACE fmt::fmt-header-only)
endif()
target_compile_options(ddg_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wcast-qual -Wformat=2
  $<$<BOOL:${DDG_WERROR}>:-Werror>
  $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor -Wold-style-cast -Woverloaded-virtual>)

# Keep the clone's path out of the binaries. cached_compiler passes the same option.
if(NOT CMAKE_CXX_COMPILER_LAUNCHER MATCHES "cached_compiler")
  target_compile_options(ddg_options INTERFACE -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With a precompiled header, g++ 12 falsely warns about uninitialized reads of empty optionals and
  # variants, and about reads past the end of short strings.
  target_compile_options(ddg_options INTERFACE
    -Wduplicated-cond -Wlogical-op -Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overread
    $<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage> -fpch-preprocess)  # ccache needs the last one
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Otherwise a precompiled header embeds the timestamps of its inputs, and ccache always misses in
  # a fresh clone, where the generated files are new.
  target_compile_options(ddg_options INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
endif()

# A unity build compiles several files as one, which halves the build time. -Wshadow would then warn
# about names that are local to different files.
if(CMAKE_UNITY_BUILD)
  target_compile_options(ddg_options INTERFACE -Wno-shadow)
endif()

if(DDG_SANITIZE)
  # These two checks cost a third of the compile time, and the address sanitizer finds most of their
  # errors too.
  target_compile_options(ddg_options INTERFACE
    -fsanitize=${DDG_SANITIZE} -fno-sanitize=vptr,object-size -fno-sanitize-recover=all
    -fno-omit-frame-pointer)
  target_link_options(ddg_options INTERFACE -fsanitize=${DDG_SANITIZE})
else()
  target_compile_options(ddg_options INTERFACE -ffunction-sections -fdata-sections)
  target_link_options(ddg_options INTERFACE LINKER:--gc-sections LINKER:--as-needed)
endif()

if(DDG_LLD)
  target_link_options(ddg_options INTERFACE -fuse-ld=lld)
endif()

link_libraries(ddg_options)
