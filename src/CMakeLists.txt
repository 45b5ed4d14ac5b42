# Lowest layer first: a folder links only to folders above it in this list.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

foreach(layer base raft membership names os store wire trust net log elector supervise kubernetes
    node runner cli)
  ddg_add_folder(${layer})
endforeach()

# Only the programs for users know the commit. Otherwise each commit would link all tests again. The
# linker takes this version.cpp and not the one in ddg_store.
set(version ${ddg_version})
configure_file(store/version.cpp.in version.cpp @ONLY)
add_library(ddg_version OBJECT ${CMAKE_CURRENT_BINARY_DIR}/version.cpp)
foreach(program duckduckgoose duckduckgoose-static)
  if(TARGET ${program})
    target_link_libraries(${program} PRIVATE ddg_version)
  endif()
endforeach()

ddg_precompile(ddg_raft)
foreach(layer base membership names os processes store disk wire trust http net log elector
    keeper_core keeper keeper_process supervise node)
  ddg_precompile(ddg_${layer} FROM ddg_raft)
endforeach()

# These layers mostly wait for other processes, so they are optimised for size. That option needs
# its own precompiled headers.
foreach(layer elector_script kubernetes runner cli)
  target_compile_options(ddg_${layer} PRIVATE $<$<CONFIG:Release>:-Os>)
  ddg_precompile(ddg_${layer})
endforeach()
