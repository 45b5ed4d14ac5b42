#include "scene.hpp"

namespace duckduckgoose::names {
namespace {

TEST(Name, is_valid_only_if_it_needs_no_escaping_in_a_path_url_or_unit_name) {
  const std::string longest(name_bytes_max, 'x');
  const std::vector<std::string> good{"mail", "a", "9", "Report-2026.weekly", "a_b", longest};
  for (const std::string& it : good) EXPECT_TRUE(is_valid_name(it)) << it;
  const std::vector<std::string> bad{"",     ".",           "..",  ".hidden",    "-option",
                                     "_a",   "a/b",         "a b", "a@b",        "a:b",
                                     "a%2f", "g\xc3\xa4ns", "a\n", longest + "x"};
  for (const std::string& it : bad) EXPECT_FALSE(is_valid_name(it)) << it;
  EXPECT_FALSE(is_valid_name({"a\0b", 3}));
}

}  // namespace
}  // namespace duckduckgoose::names
