# Tests preload these libraries, but a sanitizer's runtime must be the first one loaded.
if(NOT DDG_SANITIZE)
  foreach(source endless_loop.cpp slow_save.cpp slow_sweep.cpp)
    cmake_path(GET source STEM name)
    add_library(${name} MODULE ${source})
    target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS})
  endforeach()
endif()
