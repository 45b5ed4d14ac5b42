# How everything is compiled: language, warnings, sanitizers, linker and cache.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and a scanned file is never joined to others.

include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <expected>\nint main() { return *std::expected<int, int>{}; }"
  DDG_HAS_EXPECTED)
if(NOT DDG_HAS_EXPECTED)
  unset(DDG_HAS_EXPECTED CACHE)  # The next run may have other flags.
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} does not compile std::expected of C++23 with these "
    "flags: take g++ 12, clang 19 or a newer one")
endif()

option(DDG_FAST_TOOLS "Use ccache and lld, if they are there" OFF)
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

# All targets find the same headers, wherever the libraries lie, because they share precompiled
# ones. tests/lint/tree.py says which folder may include which library.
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

# No program names the folder of the clone. cached_compiler has the same option.
if(NOT CMAKE_CXX_COMPILER_LAUNCHER MATCHES "cached_compiler")
  target_compile_options(ddg_options INTERFACE -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With a precompiled header g++ 12 gives wrong warnings: that empty optionals and variants are
  # read uninitialized, and that short strings are read beyond their end.
  target_compile_options(ddg_options INTERFACE
    -Wduplicated-cond -Wlogical-op -Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overread
    $<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage> -fpch-preprocess)  # ccache needs the last one
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Without this a precompiled header has the times of its files in it. Then ccache finds nothing in
  # a fresh clone, because the files of the build are new there.
  target_compile_options(ddg_options INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
endif()

# CMAKE_UNITY_BUILD compiles several files of a folder as one, which takes half the time. -Wshadow
# would then warn about names that are local to different files.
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
