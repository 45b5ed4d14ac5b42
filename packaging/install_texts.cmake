# Generates and installs the text files that accompany the binary. This happens at install time,
# because some of them contain the installation prefix.
# Variable: program, the command that runs the binary.

cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX NORMALIZE OUTPUT_VARIABLE prefix)
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE made OUTPUT_STRIP_TRAILING_WHITESPACE
  COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND bash "${CMAKE_CURRENT_LIST_DIR}/texts.sh" "${made}"
  "${prefix}" ${program} RESULT_VARIABLE status)
if(status EQUAL 0)
  file(GLOB_RECURSE texts RELATIVE "${made}" "${made}/*")
  foreach(text IN LISTS texts)
    cmake_path(GET text PARENT_PATH folder)
    file(INSTALL "${made}/${text}" DESTINATION "${prefix}/${folder}")
  endforeach()
endif()
file(REMOVE_RECURSE "${made}")
if(NOT status EQUAL 0)
  message(FATAL_ERROR "packaging/texts.sh failed: ${status}")
endif()
