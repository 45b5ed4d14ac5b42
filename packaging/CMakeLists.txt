# The files that users get. `cmake --install` installs them under any prefix, and scripts/package
# puts them into the Debian package.

# After an installation with sudo, root owns this file, which would make the next installation
# without sudo fail.
install(CODE "file(REMOVE \"${PROJECT_BINARY_DIR}/install_manifest.txt\")")

install(TARGETS duckduckgoose RUNTIME DESTINATION bin)  # The units and the generator expect bin/.
install(PROGRAMS duckduckgoose-apps DESTINATION lib/systemd/system-generators)
# Not under share/doc, because services run these scripts and minimal systems omit that directory.
file(GLOB electors ${PROJECT_SOURCE_DIR}/examples/electors/*.sh)
install(PROGRAMS ${electors} DESTINATION share/duckduckgoose/electors)
install(PROGRAMS ${PROJECT_SOURCE_DIR}/examples/floating-ip.sh DESTINATION share/duckduckgoose)
# The role's modules start with #!, so package linters expect them to be executable.
install(DIRECTORY ansible DESTINATION share/duckduckgoose
  PATTERN __pycache__ EXCLUDE
  REGEX "/library/[^/]*[.]py$" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE
    GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(program ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:duckduckgoose>)
install(CODE "set(program \"${program}\")")
install(SCRIPT install_texts.cmake)
