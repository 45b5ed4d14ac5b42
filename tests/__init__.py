"""The tests. Run one of them from the root of the repository: python3 -m tests.FOLDER.NAME."""
