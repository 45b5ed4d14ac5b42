# The simulator is a program for developers. It plays the real code of src/, and no user gets it.

# Its headers are included like those of src/. Nothing in src/ finds them.
add_library(ddg_simulator_headers INTERFACE)
target_include_directories(ddg_simulator_headers INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_subdirectory(fake)

# Worlds of cores alone, with random faults and with all orders of events.
file(GLOB sources CONFIGURE_DEPENDS core/*.cpp explore/*.cpp)
add_library(ddg_sim STATIC ${sources})
target_link_libraries(ddg_sim PUBLIC ddg_elector ddg_keeper_core ddg_membership ddg_names ddg_raft)

# Worlds of whole nodes.
file(GLOB sources CONFIGURE_DEPENDS cluster/*.cpp)
add_library(ddg_cluster STATIC ${sources})
target_link_libraries(ddg_cluster PUBLIC ddg_sim ddg_runner ddg_node ddg_keeper ddg_fake)

# All orders of the events of a supervisor and its keeper.
file(GLOB sources CONFIGURE_DEPENDS explore/supervisor/*.cpp)
add_library(ddg_supervisor_search STATIC ${sources})
target_link_libraries(ddg_supervisor_search PUBLIC ddg_cluster)

file(GLOB sources CONFIGURE_DEPENDS program/command_*.cpp)
add_library(ddg_sim_commands STATIC ${sources})
target_link_libraries(ddg_sim_commands PUBLIC ddg_supervisor_search)
add_executable(duckduckgoose-sim program/main.cpp)
target_link_libraries(duckduckgoose-sim PRIVATE ddg_sim_commands)

foreach(name fake_disk fake sim cluster supervisor_search sim_commands)
  target_link_libraries(ddg_${name} PUBLIC ddg_simulator_headers)
  ddg_precompile(ddg_${name} FROM ddg_raft)
endforeach()
