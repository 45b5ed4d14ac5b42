# ddg_add_folder(FOLDER): adds the subdirectory if it exists.
function(ddg_add_folder folder)
  file(GLOB list CONFIGURE_DEPENDS ${folder}/CMakeLists.txt)
  if(list)
    add_subdirectory(${folder})
  endif()
endfunction()
