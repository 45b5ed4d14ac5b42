#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "store/directory.hpp"
#include "wire/names_status.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

/// The goose is a.
class DisabledService : public ::testing::Test {
 protected:
  void SetUp() override { cluster.found({"a", "b", "c"}, 3); }

  net::Response post(const std::string& node, const std::string& verb,
                     const std::string& body = "{}") {
    return cluster.ask(node, "POST", "/names/db/" + verb, body);
  }
  wire::SharedName entry(const std::string& node) {
    const auto page = wire::parse_names(cluster.ask(node, "GET", "/names").body);
    return page && !page->names.empty() ? page->names.front() : wire::SharedName{};
  }

  TestCluster cluster;
};

}  // namespace
}  // namespace duckduckgoose::node::testing
