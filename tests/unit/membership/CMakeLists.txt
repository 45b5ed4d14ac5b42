ddg_add_tests(membership_tests
  SOURCES bootstrap_test.cpp leader_view_test.cpp address_book_test.cpp profile_test.cpp discovery_test.cpp spread_property_test.cpp
          spread_test.cpp successor_test.cpp reconcile_property_test.cpp reconcile_test.cpp
  LIBS ddg_membership)
