# A program links the network, disk and processes of its machine, or those of simulator/fake/.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(ddg_runner STATIC ${sources})
target_link_libraries(ddg_runner PUBLIC ddg_elector ddg_names ddg_supervise)
