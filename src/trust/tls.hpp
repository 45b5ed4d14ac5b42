#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "trust/access.hpp"
#include "trust/secret.hpp"

/// TLS 1.3 (RFC 8446) between nodes and operators that have the same secret.
namespace duckduckgoose::trust {

/// The identity proven by the peer's certificate.
struct Caller {
  Role role = Role::anonymous;
  /// The fingerprint of the secret that the certificate was derived from. Secrets::key_status()
  /// says whether that secret is current.
  KeyId key;
  bool operator==(const Caller&) const = default;
};

/// This process's certificate, its key, and the authorities that it trusts. If the secret file
/// changes, the process creates new Credentials, and open connections keep the old ones.
class Credentials {
 public:
  /// `names` are the host names and IP addresses at which others reach the node.
  [[nodiscard]] static Credentials for_node(const Secrets& secrets, NodeId id,
                                            const std::vector<std::string>& names);
  [[nodiscard]] static Credentials for_operator(const Secrets& secrets);
  /// For a client with neither a secret nor a certificate. It trusts a server whose certificate is
  /// valid for `host` and was issued by a CA in the PEM file `authorities`. None: that file
  /// contains no certificate.
  [[nodiscard]] static std::optional<Credentials> for_anonymous(const std::string& authorities,
                                                                const std::string& host);
  /// The credentials of a built-in https:// check, which accepts TLS 1.2 and any certificate.
  /// `server_name` is sent as SNI unless it is empty.
  [[nodiscard]] static Credentials unverified(const std::string& server_name);

  struct Impl;
  [[nodiscard]] std::shared_ptr<Impl> share() const { return impl_; }

 private:
  explicit Credentials(std::shared_ptr<Impl> impl) noexcept : impl_{std::move(impl)} {}
  std::shared_ptr<Impl> impl_;
};

/// Non-blocking TLS on a connected socket, independent of any event loop. The socket's owner waits
/// until the socket is readable or writable and then retries the call.
class Tls {
 public:
  enum class Side : std::uint8_t { server, client };
  /// Starts TLS on a connected socket, which the caller still owns.
  Tls(const Credentials& credentials, int socket, Side side);
  Tls(Tls&&) noexcept;
  Tls& operator=(Tls&&) noexcept;
  ~Tls();

  enum class Need : std::uint8_t {
    none,   ///< The call completed, and transferred Progress::bytes bytes.
    read,   ///< Call again when the socket is readable.
    write,  ///< Call again when the socket is writable.
    eof,    ///< The peer has finished sending.
  };
  struct Progress {
    Need need = Need::none;
    std::size_t bytes = 0;
  };
  /// Advances the handshake as far as possible without blocking. An error is a phrase whose subject
  /// is the peer, such as "shows a certificate of another secret". After an error the connection is
  /// unusable.
  [[nodiscard]] std::expected<Progress, std::string> do_handshake();
  /// Reads decrypted bytes. Call it until it returns a Need other than `none`, because data can be
  /// buffered even when the socket is not readable. If a server rejects the client's certificate,
  /// the client gets the error from its first call to read().
  [[nodiscard]] std::expected<Progress, std::string> read(std::span<char> into);
  /// Writes some or all of `bytes`. If the call returns Need::read or Need::write, the retry must
  /// begin with the same bytes.
  [[nodiscard]] std::expected<Progress, std::string> write(std::span<const char> bytes);
  /// Sends close_notify, if that is possible without blocking.
  void finish();

  /// The peer's identity. Valid only after the handshake.
  [[nodiscard]] Caller caller() const;

  /// True if a call failed because one side does not trust the other's secret.
  [[nodiscard]] bool has_other_secret() const;
  /// True if the underlying connection was closed or broke, as opposed to an error in TLS itself.
  [[nodiscard]] bool is_cut_off() const;

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

/// Appended to the error message if two machines have different secrets.
inline constexpr std::string_view secret_advice =
    "; all machines in a cluster need the same secret, so copy /etc/duckduckgoose/secret from one "
    "of them to the machine whose secret differs, then restart that machine's node";

}  // namespace duckduckgoose::trust
