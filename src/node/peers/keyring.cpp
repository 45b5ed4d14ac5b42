#include "node/peers/keyring.hpp"

#include <utility>

#include "wire/ids.hpp"

namespace duckduckgoose::node {

void Keyring::certify(NodeId id, const std::vector<std::string>& names) {
  if (secrets_) credentials_ = trust::Credentials::of_node(*secrets_, id, names);
}

trust::KeyName Keyring::shown() const {
  return secrets_ ? secrets_->first().name() : trust::KeyName{};
}

net::DialOptions Keyring::dial_options() const {
  net::DialOptions options;
  options.credentials = credentials_;
  options.or_plain = is_lab_;
  return options;
}

bool Keyring::may(const trust::Caller& caller, bool from_here, trust::Action action) const {
  if (!secrets_ || is_lab_) return true;
  const bool is_trusted = secrets_->standing(caller.key) != trust::Secrets::Standing::none;
  return trust::may(is_trusted ? caller.role : trust::Role::stranger, from_here, action);
}

std::optional<net::Response> Keyring::refusal_of(const net::Request& request,
                                                 trust::Action action) const {
  if (may(request.caller, request.from_loopback, action)) return std::nullopt;
  std::string why{request.path()};
  if (may(request.caller, true, action)) {
    why += " is only for callers on the node's own machine.";
  } else {
    why +=
        " needs the cluster's secret: run `duckduckgoose` as a user who can read the secret "
        "file, or show a certificate of `duckduckgoose secret --for ";
    why += action == trust::Action::peer ? "node`." : "operator`.";
  }
  return net::problem_answer(403, "unauthorised", "The caller may not do this", why);
}

bool Keyring::needs_target(const net::Request& request, trust::Action action) const {
  return secrets_ && !is_lab_ && !request.from_loopback && action == trust::Action::hold;
}

std::optional<wire::KeyStanding> Keyring::standing_of(const trust::Caller& caller) const {
  if (!secrets_) return std::nullopt;
  switch (secrets_->standing(caller.key)) {
    case trust::Secrets::Standing::current:
      return wire::KeyStanding::current;
    case trust::Secrets::Standing::old:
      return wire::KeyStanding::old;
    case trust::Secrets::Standing::none:
      return wire::KeyStanding::none;
  }
  std::unreachable();
}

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
  listener_.on_poll();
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
