ddg_add_tests(jobs_tests SOURCES job_invocation_test.cpp job_table_test.cpp LIBS ddg_jobs)
