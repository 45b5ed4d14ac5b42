#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "membership/address_book.hpp"
#include "membership/bootstrap.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// Provides what this node shows of itself to other nodes: its address, its certificate, and its
/// hello (the first frame on each link). The address can change, because a node may learn it only
/// from its first links.
class Identity final : public ThisNode {
 public:
  Identity(Context& context, Engine& engine, membership::AddressBook& address_book);

  [[nodiscard]] NodeId id() const override { return engine_.id(); }
  [[nodiscard]] wire::Hello hello() const override;
  [[nodiscard]] wire::Welcome welcome() const override;
  [[nodiscard]] Message rejection(NodeId to, Refusal why) const override {
    return engine_.rejection(to, why);
  }
  void reached_at(const std::string& local) override;
  [[nodiscard]] bool found_itself(const std::string& address) override;
  [[nodiscard]] bool met_at_own_address(NodeId who, const std::string& local) override;

  /// Sets the founding nodes and the settings of the new cluster that this node wants to create
  /// with others. The hello of this node announces them.
  void founds(std::optional<membership::BootstrapConfig> bootstrap) {
    bootstrap_ = std::move(bootstrap);
  }
  /// To be called when this node joins a cluster. `slot` is the entry of --join that has turned out
  /// to lead to this node itself, if any. The node takes that entry as its own address.
  void joins(const std::optional<std::string>& slot);

  /// Makes the certificate anew, because the address or the secrets have changed.
  void certify();
  /// Gives the engine the profile of this node: its host, its priority, and what it runs as the
  /// goose. To be called when the address or the configuration changes.
  void note_profile();

 private:
  void move_to(const std::string& address);
  [[nodiscard]] std::vector<std::string> features() const;

  Context& context_;
  Engine& engine_;
  membership::AddressBook& address_book_;
  /// The only numeric address on which this node listens. Empty: it listens on several.
  const std::string only_place_;
  /// The founders and settings of the cluster that this node founds with others, if it does.
  std::optional<membership::BootstrapConfig> bootstrap_;
  /// True if this node has dialled its own address, and has reached itself.
  bool was_found_ = false;
};

/// The entry in the `features` of a hello that says: `duckduckgoose recover` was surely not run on
/// the sender. That command makes a new cluster from one node of a cluster that has lost its
/// majority.
inline constexpr std::string_view not_recovered_feature = "not-recovered";
/// The entry in the `features` of a hello that says: this node has dialled its own address, and has
/// reached itself.
inline constexpr std::string_view found_feature = "found-itself";

/// True if the hello lists this feature.
[[nodiscard]] inline bool has_feature(const wire::Hello& hello, std::string_view feature) {
  return std::ranges::find(hello.features, feature) != hello.features.end();
}

}  // namespace duckduckgoose::node
