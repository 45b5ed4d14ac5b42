#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "net/dialer.hpp"
#include "net/http.hpp"
#include "trust/access.hpp"
#include "trust/secret.hpp"
#include "trust/tls.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::node {

/// The secrets of this node: which callers it trusts, and which certificate it shows.
class Keyring {
 public:
  /// Without a secret every caller may do everything, and there is no TLS.
  Keyring() = default;
  /// `is_lab`: the node runs with --insecure, so nodes without the secret may take part too. In
  /// this way the nodes of a lab cluster can get a secret one after the other.
  Keyring(trust::Secrets secrets, bool is_lab) : secrets_{std::move(secrets)}, is_lab_{is_lab} {}

  [[nodiscard]] bool has_secret() const { return secrets_.has_value(); }
  [[nodiscard]] const std::optional<trust::Secrets>& secrets() const { return secrets_; }
  /// The certificate of this node has to be made anew after this.
  void replace(trust::Secrets secrets) { secrets_ = std::move(secrets); }

  /// Makes the certificate of this node. `names`: hosts at which callers reach it.
  void certify(NodeId id, const std::vector<std::string>& names);
  /// None: this node has no secret.
  [[nodiscard]] const std::optional<trust::Credentials>& credentials() const {
    return credentials_;
  }
  /// The secret from which that certificate is made. 0: none.
  [[nodiscard]] trust::KeyName shown() const;
  [[nodiscard]] net::DialOptions dial_options() const;

  /// True if the caller may do this, by the secrets that are trusted now. A connection may be older
  /// than the removal of the secret behind its certificate, so each request is checked.
  [[nodiscard]] bool may(const trust::Caller& caller, bool from_here, trust::Action action) const;
  /// The answer if the caller may not do this, else none.
  [[nodiscard]] std::optional<net::Response> refusal_of(const net::Request& request,
                                                        trust::Action action) const;
  /// An attacker in the network can lead a request to another node than the caller meant. So a
  /// caller from another machine has to name the node if only that node must answer. False: this
  /// caller need not name it.
  [[nodiscard]] bool needs_target(const net::Request& request, trust::Action action) const;

  /// Where the secret behind a member's certificate stands in the secret file. None: this node has
  /// no secret to compare with.
  [[nodiscard]] std::optional<wire::KeyStanding> standing_of(const trust::Caller& caller) const;

 private:
  std::optional<trust::Secrets> secrets_;
  bool is_lab_ = false;
  std::optional<trust::Credentials> credentials_;
};

}  // namespace duckduckgoose::node
