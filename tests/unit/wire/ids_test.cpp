#include "wire/ids.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

TEST(Ids, are_sixteen_lower_case_hex_digits) {
  EXPECT_EQ(to_text(NodeId{0x9f3c1a7be204d856}), "9f3c1a7be204d856");
  EXPECT_EQ(to_text(ClusterId{1}), "0000000000000001");
  EXPECT_EQ(hex_text(~std::uint64_t{0}), "ffffffffffffffff");
  EXPECT_EQ(short_id(NodeId{0x9f3c1a7be204d856}), "9f3c1a7b");
}

TEST(Ids, round_trip_through_text) {
  for (const std::uint64_t bits : {std::uint64_t{1}, std::uint64_t{0x0123456789abcdef},
                                   std::uint64_t{0xfedcba9876543210}, ~std::uint64_t{0}}) {
    EXPECT_EQ(parse_node_id(to_text(NodeId{bits})), NodeId{bits});
  }
  EXPECT_EQ(parse_hex("0000000000000000"), 0U);
}

TEST(Ids, are_rejected_if_malformed_or_all_zeros) {
  for (const std::string_view text :
       {"", "9f3c1a7be204d85", "9f3c1a7be204d8567", "9F3C1A7BE204D856", "9f3c1a7be204d85g",
        "0x3c1a7be204d856", " f3c1a7be204d856", "-f3c1a7be204d856"}) {
    ASSERT_FALSE(parse_node_id(text)) << text;
    EXPECT_EQ(parse_node_id(text).error().reason,
              "invalid value \"" + std::string{text} + "\": expected 16 lowercase hex digits");
  }
  const std::string_view none = "0000000000000000";
  ASSERT_FALSE(parse_node_id(none));
  EXPECT_EQ(parse_node_id(none).error().reason, "an id must not be all zeros");
}

TEST(NodesMeant, are_found_by_address_host_or_id) {
  const std::vector<NodeAddress> nodes{{NodeId{0xaaaa000000000001}, "a.example:4002"},
                                       {NodeId{0xaaaa000000000002}, "b.example:4002"},
                                       {NodeId{0xbbbb000000000003}, "b.example:4003"},
                                       {NodeId{0xbbbb000000000004}, "10.0.0.4:4001"}};
  const auto meant = [&](std::string_view word) { return match_nodes(word, nodes).size(); };
  EXPECT_EQ(match_nodes("a", nodes), std::vector{nodes[0].id});
  EXPECT_EQ(match_nodes("a.example", nodes), std::vector{nodes[0].id});
  EXPECT_EQ(match_nodes("b.example:4003", nodes), std::vector{nodes[2].id});
  EXPECT_EQ(match_nodes("10.0.0.4", nodes), std::vector{nodes[3].id});
  EXPECT_EQ(meant("b"), 2U) << "expected both nodes on host b.example to match";
  EXPECT_EQ(meant("aaaa"), 2U);
  EXPECT_EQ(meant("aaaa000000000002"), 1U);
  for (const std::string_view word : {"", "10", "10.0", "ex", "aaa", "a:4001", "c"}) {
    EXPECT_EQ(meant(word), 0U) << word;
  }
}

TEST(ClusterName, must_be_1_to_64_safe_ascii_characters) {
  EXPECT_EQ(parse_cluster_name("default"), "default");
  EXPECT_EQ(parse_cluster_name("Blue-2.test_x"), "Blue-2.test_x");
  EXPECT_TRUE(parse_cluster_name(std::string(64, 'x')));
  for (const std::string_view text : {"", "a b", "a/b", "gans\xc3\xa4", "a\n"}) {
    EXPECT_FALSE(parse_cluster_name(text)) << text;
  }
  EXPECT_EQ(parse_cluster_name("a b").error().reason,
            "invalid cluster name \"a b\": expected 1 to 64 letters, digits, '.', '_' or '-'");
  EXPECT_FALSE(parse_cluster_name(std::string(65, 'x')));
}

TEST(Quoted, shows_only_the_scheme_of_a_url_that_might_contain_a_password) {
  EXPECT_EQ(wire::quoted("postgres://app:secret@db/app"), "\"postgres://...\"");
  EXPECT_EQ(wire::quoted("jdbc:mysql://db/app?password=secret"), "\"jdbc:mysql://...\"");
  EXPECT_EQ(wire::quoted("sqlserver://db;password=secret"), "\"sqlserver://...\"");
  EXPECT_EQ(wire::quoted("http://db:4001/status"), "\"http://db:4001/status\"");
  EXPECT_EQ(wire::quoted("10.0.0.7@eth0"), "\"10.0.0.7@eth0\"");
}

TEST(Quoted, omits_the_password_of_a_connection_string) {
  EXPECT_EQ(wire::quoted("host=db password=secret user=app"), "\"host=db password=...\"");
  EXPECT_EQ(wire::quoted("host=db password = secret"), "\"host=db password =...\"");
  EXPECT_EQ(wire::quoted("Server=db;Password=secret"), "\"Server=db;Password=...\"");
  EXPECT_EQ(wire::quoted("DSN=db;PWD=secret"), "\"DSN=db;PWD=...\"");
  EXPECT_EQ(wire::quoted("app:se@cret@tcp(db)/mail"), "\"app:...\"");
  EXPECT_EQ(wire::quoted("app/secret@db"), "\"app/...\"");
}

TEST(Quoted, does_not_mistake_a_virtual_ip_or_a_path_for_a_connection_string) {
  for (const std::string it :
       {"10.0.0.7/24@eth0", "fd00::7/64@eth0", "web/24@eth0", "/etc/app@1.conf"}) {
    EXPECT_EQ(wire::quoted(it), '"' + it + '"');
  }
}

TEST(Quoted, replaces_control_characters_and_truncates_long_values) {
  EXPECT_EQ(wire::quoted("a\n\x1b[31mb\x7f"), "\"a??[31mb?\"");
  EXPECT_EQ(wire::quoted(std::string(81, 'x')), "\"" + std::string(80, 'x') + "...\"");
}

}  // namespace
}  // namespace duckduckgoose::wire
