file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/(arc4random|main|static_nss).cpp")
add_library(ddg_cli STATIC ${sources})
target_link_libraries(ddg_cli PUBLIC ddg_systemd ddg_config PRIVATE CLI11::CLI11)
ddg_allow_exceptions(dispatch/parse.cpp)

add_executable(duckduckgoose main.cpp)
target_link_libraries(duckduckgoose PRIVATE ddg_cli)

if(DDG_SANITIZE)
  return()
endif()

# A shared libstdc++ would cost each process a megabyte, but some systems have no static one.
include(CheckLinkerFlag)
check_linker_flag(CXX "-static-libstdc++;-static-libgcc" DDG_HAS_STATIC_LIBSTDCXX)
if(DDG_HAS_STATIC_LIBSTDCXX)
  target_link_options(duckduckgoose PRIVATE -static-libstdc++ -static-libgcc)
  target_sources(duckduckgoose PRIVATE arc4random.cpp)
endif()

# A static binary for systems whose shared libraries are different or missing.
add_executable(duckduckgoose-static main.cpp static_nss.cpp)
target_link_libraries(duckduckgoose-static PRIVATE ddg_cli)
target_link_options(duckduckgoose-static PRIVATE -static-pie)
if(NOT (DDG_TESTS AND DDG_ALL_TESTS))
  set_target_properties(duckduckgoose-static PROPERTIES EXCLUDE_FROM_ALL TRUE)
endif()
