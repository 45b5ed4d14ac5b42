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

/// Makes all that this node shows of itself to other nodes: its address, its certificate and its
/// hello. A node may learn its address only from its first links.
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

  /// Notes with which others this node wants to found a cluster, for its hello.
  void founds(std::optional<membership::BootstrapConfig> bootstrap) {
    bootstrap_ = std::move(bootstrap);
  }
  /// This node joins a cluster. `slot` is the address of --join at which it has met itself, if any.
  /// The node takes that address as its own.
  void joins(const std::optional<std::string>& slot);

  /// Makes the certificate anew, because the address or the secrets have changed.
  void certify();
  /// Notes the profile of this node itself, which changes with its address and the configuration.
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
  bool was_found_ = false;  ///< This node has met itself at its address.
};

/// The name in `features` by which a node says that no operator has recovered its cluster on it.
inline constexpr std::string_view not_recovered_feature = "not-recovered";
/// The name in `features` by which a node says that it has met itself at its address.
inline constexpr std::string_view found_feature = "found-itself";

/// True if the hello lists this feature.
[[nodiscard]] inline bool has_feature(const wire::Hello& hello, std::string_view feature) {
  return std::ranges::find(hello.features, feature) != hello.features.end();
}

}  // namespace duckduckgoose::node
