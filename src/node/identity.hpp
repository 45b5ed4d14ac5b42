#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "membership/address_book.hpp"
#include "membership/bootstrap.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// How this node presents itself to its peers: its address, its certificate and its hello (the
/// first frame on each link). The address can change, because a node sometimes learns it only from
/// its first links.
class Identity final : public ThisNode {
 public:
  Identity(Context& context, Engine& engine, membership::AddressBook& address_book);

  [[nodiscard]] NodeId id() const override { return engine_.id(); }
  [[nodiscard]] wire::Hello hello() const override;
  [[nodiscard]] wire::Welcome welcome() const override;
  [[nodiscard]] Message rejection(NodeId to, Refusal why) const override {
    return engine_.rejection(to, why);
  }
  void on_local_address(const std::string& local) override;
  [[nodiscard]] bool on_self_dial(const std::string& address) override;
  [[nodiscard]] bool on_own_address_dial(NodeId who, const std::string& local) override;

  /// Sets the founders and settings of the cluster that this node wants to bootstrap with others.
  /// They are announced in its hello.
  void set_bootstrap(std::optional<membership::BootstrapConfig> bootstrap) {
    bootstrap_ = std::move(bootstrap);
  }
  /// Call this when the node joins a cluster. `slot` is the --join entry that turned out to point
  /// to this node, if any. The node adopts it as its address.
  void on_join(const std::optional<std::string>& slot);

  /// Regenerates the certificate after the address or the secrets have changed.
  void certify();
  /// Passes this node's profile to the engine: its host, its priority and what it runs as the
  /// goose. Call this when the address or the configuration changes.
  void update_profile();

 private:
  void adopt_local_address(const std::string& local);
  [[nodiscard]] bool is_own_ip(const std::string& ip);
  void set_address(const std::string& address);
  [[nodiscard]] std::vector<std::string> features() const;

  Context& context_;
  Engine& engine_;
  membership::AddressBook& address_book_;
  /// The only numeric address on which this node listens. Empty: it listens on several.
  const std::string only_listen_address_;
  /// Set if this node is bootstrapping a cluster with others.
  std::optional<membership::BootstrapConfig> bootstrap_;
  /// The addresses that the hello on the newest link declares with `own_address_feature`.
  std::set<std::string> declared_ips_;
  std::map<std::string, bool> checked_ips_;  ///< The results of is_own_ip().
  /// True if this node has dialled its own address and reached itself.
  bool has_reached_self_ = false;
};

/// A hello feature that guarantees that `duckduckgoose recover` was not run on the sender. That
/// command creates a new cluster from one node of a cluster that has lost its quorum.
inline constexpr std::string_view not_recovered_feature = "not-recovered";
/// A hello feature that reports that the sender has dialled its own address and reached itself.
inline constexpr std::string_view reached_self_feature = "found-itself";
/// A hello feature that reports that the sender sees a goose. Only `duckduckgoose recover` reads
/// it.
inline constexpr std::string_view sees_goose_feature = "sees-goose";

[[nodiscard]] inline bool has_feature(const wire::Hello& hello, std::string_view feature) {
  return std::ranges::find(hello.features, feature) != hello.features.end();
}

}  // namespace duckduckgoose::node
