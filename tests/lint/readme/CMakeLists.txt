ddg_add_python_test(readme.readme_test readme_test.py)
