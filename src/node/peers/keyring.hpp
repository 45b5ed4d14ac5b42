#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "log/log.hpp"
#include "net/dialer.hpp"
#include "net/http.hpp"
#include "trust/access.hpp"
#include "trust/secret_watch.hpp"
#include "trust/tls.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::node {

/// The secrets of this node: which callers it trusts, and which certificate it shows.
class Keyring {
 public:
  /// Without a secret every caller may do everything, and there is no TLS.
  Keyring() = default;
  /// `is_lab` is true if the node runs with --insecure, so that nodes without the secret may take
  /// part too. In this way a cluster without a secret can get one, node by node.
  Keyring(trust::Secrets secrets, bool is_lab) : secrets_{std::move(secrets)}, is_lab_{is_lab} {}

  [[nodiscard]] bool has_secret() const { return secrets_.has_value(); }
  [[nodiscard]] const std::optional<trust::Secrets>& secrets() const { return secrets_; }
  /// Replaces the secrets. The caller then has to make the certificate anew, by certify().
  void replace(trust::Secrets secrets) { secrets_ = std::move(secrets); }

  /// Makes the certificate of this node. `names`: hosts at which callers reach it.
  void certify(NodeId id, const std::vector<std::string>& names);
  /// The certificate of this node, with its key. None: this node has no secret.
  [[nodiscard]] const std::optional<trust::Credentials>& credentials() const {
    return credentials_;
  }
  /// The name of the secret from which this node's certificate is made. 0: there is no secret.
  [[nodiscard]] trust::KeyName shown() const;
  [[nodiscard]] net::DialOptions dial_options() const;

  /// True if the caller may do `action`, by the secrets that are trusted now. A connection may be
  /// older than the removal of the secret behind its certificate, so each request is checked.
  [[nodiscard]] bool may(const trust::Caller& caller, bool from_here, trust::Action action) const;
  /// The 403 response if the caller may not do `action`, else none.
  [[nodiscard]] std::optional<net::Response> refusal_of(const net::Request& request,
                                                        trust::Action action) const;
  /// True if the request must name the node for which it is meant, so that an attacker in the
  /// network cannot redirect it to another node. That applies to requests for a hold from another
  /// machine, if this node has a secret and runs without --insecure.
  [[nodiscard]] bool needs_target(const net::Request& request, trust::Action action) const;

  /// Says whether the caller's certificate was made from the current secret of the secret file,
  /// from an old one, or from neither. None: this node has no secret to compare with.
  [[nodiscard]] std::optional<wire::KeyStanding> standing_of(const trust::Caller& caller) const;

 private:
  std::optional<trust::Secrets> secrets_;
  bool is_lab_ = false;
  std::optional<trust::Credentials> credentials_;
};

/// Watches the secret file, and updates the keyring whenever the file changes. A file that is
/// empty, half written or gone changes nothing.
class SecretReader {
 public:
  struct Listener {
    std::function<void()> on_change;  ///< The keyring has other secrets.
    std::function<void()> on_poll;    ///< The file was polled: five times a second.
  };

  /// `read`: the file as it was at the start.
  SecretReader(net::Loop& loop, Log& log, Keyring& keyring, const std::string& path,
               const trust::SecretFile& read, Listener listener);
  SecretReader(const SecretReader&) = delete;
  SecretReader& operator=(const SecretReader&) = delete;

 private:
  void poll();
  void apply(std::expected<trust::Secrets, std::string> news);

  net::Loop& loop_;
  Log& log_;
  Keyring& keyring_;
  trust::SecretWatch watch_;
  Listener listener_;
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
