add_library(ddg_base STATIC ensure.cpp password.cpp)
