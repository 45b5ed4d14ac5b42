file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_trust STATIC ${sources})
# Link by name, so that the linker picks the static libraries for a static binary.
target_link_libraries(ddg_trust PUBLIC ddg_raft ddg_os PRIVATE ddg_wire ssl crypto)
cmake_path(GET OPENSSL_SSL_LIBRARY PARENT_PATH openssl_folder)
target_link_directories(ddg_trust PUBLIC ${openssl_folder})

# Debian 13's OpenSSL supports compression, and a static library does not pull in its dependencies.
find_library(DDG_ZLIB libz.a)
find_library(DDG_ZSTD libzstd.a)
mark_as_advanced(DDG_ZLIB DDG_ZSTD)
if(OPENSSL_VERSION VERSION_GREATER_EQUAL 3.2 AND DDG_ZLIB AND DDG_ZSTD)
  target_link_libraries(ddg_trust PRIVATE z zstd)
endif()

# Ubuntu 26.04's libcrypto.a needs this library. It adds nothing to a binary that does not use it.
find_library(DDG_JITTERENTROPY libjitterentropy.a)
mark_as_advanced(DDG_JITTERENTROPY)
if(DDG_JITTERENTROPY)
  target_link_libraries(ddg_trust PRIVATE ${DDG_JITTERENTROPY})
endif()
