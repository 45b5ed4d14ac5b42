# The simulator is a developer tool that runs the real code in src/. It is not shipped to users.

# The simulator's headers are included like those in src/, but code in src/ cannot include them.
add_library(ddg_simulator_headers INTERFACE)
target_include_directories(ddg_simulator_headers INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_subdirectory(fake)

# Simulates only the Raft cores, either with random faults or with every order of events.
file(GLOB sources CONFIGURE_DEPENDS core/*.cpp explore/*.cpp)
add_library(ddg_sim STATIC ${sources})
target_link_libraries(ddg_sim PUBLIC ddg_elector ddg_keeper_core ddg_membership ddg_names ddg_raft)

# Simulates complete nodes.
file(GLOB sources CONFIGURE_DEPENDS cluster/*.cpp)
add_library(ddg_cluster STATIC ${sources})
target_link_libraries(ddg_cluster PUBLIC ddg_sim ddg_runner ddg_node ddg_keeper ddg_fake)

# The commands, and the searches that need more than value types from the lower layers.
file(GLOB sources CONFIGURE_DEPENDS explore/supervisor/*.cpp explore/turn/*.cpp
  program/command_*.cpp)
add_library(ddg_sim_commands STATIC ${sources})
target_link_libraries(ddg_sim_commands PUBLIC ddg_cluster)
add_executable(duckduckgoose-sim program/main.cpp)
target_link_libraries(duckduckgoose-sim PRIVATE ddg_sim_commands)

foreach(name fake_disk fake sim cluster sim_commands)
  target_link_libraries(ddg_${name} PUBLIC ddg_simulator_headers)
  ddg_compile_lean(ddg_${name})
endforeach()
ddg_compile_lean(duckduckgoose-sim)
ddg_unity_units(ddg_sim 2)
