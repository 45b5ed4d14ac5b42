#include "node/peers/keyring.hpp"

#include <utility>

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

}  // namespace duckduckgoose::node
