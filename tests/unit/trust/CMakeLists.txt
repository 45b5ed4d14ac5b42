ddg_add_tests(trust_tests
  SOURCES access_test.cpp certificate_test.cpp digest_test.cpp secret_file_test.cpp secret_test.cpp
    secret_watch_test.cpp tls_test.cpp
  LIBS ddg_trust OpenSSL::SSL)
target_compile_definitions(trust_tests PRIVATE DDG_SOURCE="${PROJECT_SOURCE_DIR}")
