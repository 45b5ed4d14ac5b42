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

/// The identity that the certificate of the other side proves.
struct Caller {
  Role role = Role::stranger;
  /// The fingerprint of the secret from which the certificate was made. Secrets::standing() says
  /// whether that secret is current.
  KeyName key;
  bool operator==(const Caller&) const = default;
};

/// The certificate of this process, its key, and the authorities that it trusts. If the secret file
/// changes, the process makes new Credentials, and open connections keep the old ones.
class Credentials {
 public:
  /// The credentials of a node. `names`: the names and numeric addresses at which others reach the
  /// node.
  [[nodiscard]] static Credentials of_node(const Secrets& secrets, NodeId id,
                                           const std::vector<std::string>& names);
  [[nodiscard]] static Credentials of_operator(const Secrets& secrets);
  /// The credentials of a client that has neither a secret nor a certificate. The client trusts a
  /// server whose certificate is for `host` and comes from an authority in the PEM file
  /// `authorities`. None: that file has no certificate.
  [[nodiscard]] static std::optional<Credentials> of_stranger(const std::string& authorities,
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

/// TLS on one connected socket. It never blocks and knows no event loop: the owner of the socket
/// waits until the socket is readable or writable, and then calls again.
class Tls {
 public:
  enum class Side : std::uint8_t { server, client };
  /// Begins TLS on a connected socket, which the caller still owns.
  Tls(const Credentials& credentials, int socket, Side side);
  Tls(Tls&&) noexcept;
  Tls& operator=(Tls&&) noexcept;
  ~Tls();

  enum class Need : std::uint8_t {
    none,   ///< The call is done. Progress::bytes says how many bytes it has moved.
    read,   ///< Call again when the socket is readable.
    write,  ///< Call again when the socket is writable.
    end,    ///< The other side sends nothing more.
  };
  struct Progress {
    Need need = Need::none;
    std::size_t bytes = 0;
  };
  /// Advances the TLS handshake as far as possible without blocking. An error is a phrase whose
  /// subject is the peer, such as "shows a certificate of another secret". After an error the
  /// connection cannot be used any more.
  [[nodiscard]] std::expected<Progress, std::string> shake_hands();
  /// Reads decrypted bytes. Call it until it returns a Need other than `none`, because decrypted
  /// bytes may be buffered while the socket is not readable. For a client the first call also
  /// reports if the server has refused the client's certificate.
  [[nodiscard]] std::expected<Progress, std::string> read(std::span<char> into);
  /// Writes some or all of `bytes`. If the call returns Need::read or Need::write, the retry must
  /// begin with the same bytes.
  [[nodiscard]] std::expected<Progress, std::string> write(std::span<const char> bytes);
  /// Tells the other side that nothing more comes (close_notify), if that is possible without
  /// waiting.
  void finish();

  /// The identity of the other side. Call it only after the handshake.
  [[nodiscard]] Caller caller() const;

  /// True if a call has failed because one side does not trust the secret of the other.
  [[nodiscard]] bool has_other_secret() const;
  /// True if the underlying connection was closed or broke, as opposed to an error in TLS itself.
  [[nodiscard]] bool is_cut_off() const;

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

/// The advice that is appended to the error message if two machines have different secrets.
inline constexpr std::string_view advice_about_secret =
    "; all machines in a cluster need the same secret, so copy /etc/duckduckgoose/secret from one "
    "of them to the machine whose secret differs, then restart that machine's node";

}  // namespace duckduckgoose::trust
