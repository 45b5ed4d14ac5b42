file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_trust STATIC ${sources})
# By name: the linker then takes the static libraries for a static program.
target_link_libraries(ddg_trust PUBLIC ddg_raft ddg_os PRIVATE ddg_wire ssl crypto)
cmake_path(GET OPENSSL_SSL_LIBRARY PARENT_PATH openssl_folder)
target_link_directories(ddg_trust PUBLIC ${openssl_folder})
