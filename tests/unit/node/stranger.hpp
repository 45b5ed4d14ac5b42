#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/dialer.hpp"
#include "test_cluster.hpp"
#include "wire/frame.hpp"

namespace duckduckgoose::node::testing {

/// Dials a node, and sends whatever frames the test wants.
class Stranger {
 public:
  Stranger(TestCluster& cluster, const std::string& name) : cluster_{cluster} {
    dial_ = {cluster.loop(), cluster[name].address(), net::DialOptions{},
             [this](std::expected<net::Link, net::DialError> done) {
               ASSERT_TRUE(done) << done.error().text();
               link_ = std::move(*done);
               link_.start([this](std::string_view text) { heard_.emplace_back(text); },
                           [this](net::LinkEnd, std::string_view text) { end_ = text; });
             }};
    EXPECT_TRUE(cluster.until([this] { return !heard_.empty(); }))
        << "expected a hello from node " << name;
  }

  void say(std::string frame) { link_.send(std::move(frame)); }
  /// Waits until the node closes the link, and returns the reason.
  [[nodiscard]] std::string end() {
    EXPECT_TRUE(cluster_.until([this] { return end_.has_value(); }))
        << "expected the node to close the link";
    return end_.value_or("");
  }
  [[nodiscard]] bool hears(const std::string& text) {
    return cluster_.until([&] { return has_heard(text); });
  }
  [[nodiscard]] bool has_heard(const std::string& text) const {
    return std::ranges::any_of(heard_, [&](const auto& it) { return it.contains(text); });
  }
  /// The calls to this target that the node has sent so far.
  [[nodiscard]] std::vector<wire::Call> calls(const std::string& target) const {
    std::vector<wire::Call> all;
    for (const std::string& it : heard_) {
      const wire::Frame frame = *wire::decode_frame(it);
      const auto* const call = std::get_if<wire::Call>(&frame);
      if (call != nullptr && call->target == target) all.push_back(*call);
    }
    return all;
  }
  [[nodiscard]] bool is_linked() const { return !end_; }
  [[nodiscard]] wire::Hello theirs() const {
    return std::get<wire::Hello>(*wire::decode_frame(heard_.front()));
  }

 private:
  TestCluster& cluster_;
  net::DialAttempt dial_;
  net::Link link_;
  std::vector<std::string> heard_;
  std::optional<std::string> end_;
};

}  // namespace duckduckgoose::node::testing
