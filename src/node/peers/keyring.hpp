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

/// This node's secrets, which determine the callers it trusts and the certificate it presents.
class Keyring {
 public:
  /// Without a secret there is no TLS, and every caller has full access.
  Keyring() = default;
  /// `is_insecure` is true with --insecure, which also admits nodes that lack the secret. This
  /// allows a secret to be rolled out to an existing cluster one node at a time.
  Keyring(trust::Secrets secrets, bool is_insecure)
      : secrets_{std::move(secrets)}, is_insecure_{is_insecure} {}

  [[nodiscard]] bool has_secret() const { return secrets_.has_value(); }
  [[nodiscard]] const std::optional<trust::Secrets>& secrets() const { return secrets_; }
  /// Replaces the secrets. The caller must then call certify() to regenerate the certificate.
  void replace(trust::Secrets secrets) { secrets_ = std::move(secrets); }

  /// Generates this node's certificate. `names` are the hosts at which callers reach it.
  void certify(NodeId id, const std::vector<std::string>& names);
  /// This node's certificate and key. None: this node has no secret.
  [[nodiscard]] const std::optional<trust::Credentials>& credentials() const {
    return credentials_;
  }
  /// The name of the secret that this node's certificate is derived from. 0: there is no secret.
  [[nodiscard]] trust::KeyId presented_key() const;
  [[nodiscard]] net::DialOptions dial_options() const;

  /// True if the currently trusted secrets authorise the caller for `action`. A connection can
  /// outlive the secret behind its certificate, so every request is checked.
  [[nodiscard]] bool allows(const trust::Caller& caller, bool from_loopback,
                            trust::Action action) const;
  /// Returns a 403 response if the caller is not authorised for `action`.
  [[nodiscard]] std::optional<net::Response> refusal_of(const net::Request& request,
                                                        trust::Action action) const;
  /// True if the request must name its target node, so that a network attacker cannot redirect it
  /// to a different node. This applies to hold requests from another machine, if this node has a
  /// secret and is not running with --insecure.
  [[nodiscard]] bool needs_target(const net::Request& request, trust::Action action) const;

  /// Whether the caller's certificate is derived from the current secret in the secret file, an old
  /// one, or neither. None: this node has no secret to compare with.
  [[nodiscard]] std::optional<wire::KeyStatus> key_status(const trust::Caller& caller) const;

 private:
  std::optional<trust::Secrets> secrets_;
  bool is_insecure_ = false;
  std::optional<trust::Credentials> credentials_;
};

/// Watches the secret file and updates the keyring whenever it changes. An empty, partially written
/// or missing file is ignored.
class SecretReader {
 public:
  struct Listener {
    std::function<void()> on_change;  ///< The keyring's secrets have changed.
    /// Called five times a second while secrets are being rotated, and otherwise every 5 s.
    std::function<void()> on_poll;
  };

  /// `read` is the file's content at startup.
  SecretReader(net::Loop& loop, Log& log, Keyring& keyring, const std::string& path,
               const trust::SecretFile& read, Listener listener);
  SecretReader(const SecretReader&) = delete;
  SecretReader& operator=(const SecretReader&) = delete;

 private:
  void poll();
  void apply(std::expected<trust::Secrets, std::string> secrets);

  net::Loop& loop_;
  Log& log_;
  Keyring& keyring_;
  trust::SecretWatch watch_;
  Listener listener_;
  Instant rotating_until_;  ///< Links can still be using a secret that has just been removed.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
