#include "trust/access.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace duckduckgoose::trust {
namespace {

/// The cells in a row of a Markdown table: "| a | b |".
std::vector<std::string> cells_of(const std::string& line) {
  std::vector<std::string> cells;
  std::istringstream rest{line};
  std::string cell;
  std::getline(rest, cell, '|');
  while (std::getline(rest, cell, '|')) {
    const auto first = cell.find_first_not_of(' ');
    const auto last = cell.find_last_not_of(' ');
    cells.push_back(first == std::string::npos ? "" : cell.substr(first, last + 1 - first));
  }
  return cells;
}

/// The rows of the table in docs/security.md that begins with "| caller |".
std::vector<std::vector<std::string>> table_in_docs() {
  std::ifstream page{DDG_SOURCE "/docs/security.md"};
  std::vector<std::vector<std::string>> rows;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("| caller") || (!rows.empty() && line.starts_with("|"))) {
      rows.push_back(cells_of(line));
    } else if (!rows.empty()) {
      break;
    }
  }
  return rows;
}

TEST(Access, matches_the_table_in_the_security_docs) {
  struct Caller {
    std::string name;
    Role role;
    bool from_loopback;
  };
  const std::vector<Caller> callers{
      {"stranger", Role::anonymous, false}, {"stranger, over loopback", Role::anonymous, true},
      {"operator", Role::operator_, false}, {"operator, over loopback", Role::operator_, true},
      {"node", Role::node, false},          {"node, over loopback", Role::node, true}};
  const std::vector actions{Action::read, Action::hold, Action::change, Action::leave,
                            Action::peer};
  const auto rows = table_in_docs();
  ASSERT_EQ(rows.size(), callers.size() + 2)
      << "expected one table row per caller, plus the header and its separator";
  for (std::size_t i = 0; i < callers.size(); ++i) {
    const auto& row = rows[i + 2];
    ASSERT_EQ(row.size(), actions.size() + 1);
    EXPECT_EQ(row[0], callers[i].name);
    for (std::size_t j = 0; j < actions.size(); ++j) {
      EXPECT_EQ(row[j + 1],
                may(callers[i].role, callers[i].from_loopback, actions[j]) ? "yes" : "no")
          << row[0] << ", column " << j + 1;
    }
  }
}

}  // namespace
}  // namespace duckduckgoose::trust
