#pragma once

#include <functional>
#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "node/peers/keyring.hpp"
#include "trust/secret_watch.hpp"

namespace duckduckgoose::node {

/// Gives the keyring the secrets of the secret file whenever that changes. A file that is empty,
/// half written or gone changes nothing.
class SecretReader {
 public:
  struct Listener {
    std::function<void()> on_change;     ///< The keyring has other secrets.
    std::function<void()> on_reconnect;  ///< After each look, five times a second.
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
