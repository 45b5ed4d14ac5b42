add_library(ddg_jobs STATIC job_table.cpp job_invocation.cpp)
target_link_libraries(ddg_jobs PUBLIC ddg_base)
