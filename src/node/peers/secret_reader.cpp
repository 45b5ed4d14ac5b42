#include "node/peers/secret_reader.hpp"

#include <utility>

#include "wire/ids.hpp"

namespace duckduckgoose::node {
namespace {

/// Names the secrets, so that people can compare the files of two machines by their logs.
std::string description(const trust::Secrets& secrets) {
  const std::size_t more = secrets.all().size() - 1;
  return "secret " + wire::hex_text(secrets.first().name().value) +
         (more == 0 ? "" : ", and trusts " + std::to_string(more) + " more");
}

}  // namespace

SecretReader::SecretReader(net::Loop& loop, Log& log, Keyring& keyring, const std::string& path,
                           const trust::SecretFile& read, Listener listener)
    : loop_{loop},
      log_{log},
      keyring_{keyring},
      watch_{path, read.secrets},
      listener_{std::move(listener)} {
  log_.info("secret", "this node uses " + description(read.secrets) + ", from " + path);
  if (read.read_by_others) {
    log_.warn("secret", "other users of this machine can read the secret file " + path +
                            ", and so do everything in the cluster; type: chmod go-r " + path);
  }
  poll();
}

void SecretReader::poll() {
  if (auto news = watch_.take()) apply(*std::move(news));
  listener_.on_reconnect();
  timer_ = loop_.timer_at(net::Loop::now() + trust::SecretWatch::delay, [this] { poll(); });
}

void SecretReader::apply(std::expected<trust::Secrets, std::string> news) {
  if (!news) {
    log_.warn("secret", news.error() + "; this node goes on with the secret that it has");
  } else if (*news == keyring_.secrets()) {
    log_.info("secret", "the secret file can be read again, and has not changed");
  } else {
    log_.info("secret", "the secret file has changed: this node uses " + description(*news));
    keyring_.replace(*std::move(news));
    listener_.on_change();
  }
}

}  // namespace duckduckgoose::node
