#include "wire/rules.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include "wire/address.hpp"
#include "wire/ids.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

namespace {

constexpr std::size_t ip_bytes_max = 45;

constexpr std::size_t members_max = Configuration::members_max;
constexpr std::size_t founders_max = Configuration::founders_max;

using Flaw = std::optional<std::string>;

Flaw first_of(std::initializer_list<Flaw> flaws) {
  const auto found = std::ranges::find_if(flaws, [](const Flaw& flaw) { return flaw.has_value(); });
  return found == flaws.end() ? Flaw{} : *found;
}

/// Returns the violated rule unless `holds` is true. The message is formatted only on failure.
template <class... Values>
Flaw unless(bool holds, fmt::format_string<const Values&...> rule, const Values&... values) {
  return holds ? Flaw{} : Flaw{fmt::format(rule, values...)};
}

Flaw validate_count(std::string_view key, std::size_t count, std::size_t most) {
  return unless(count <= most, "{}: must have at most {} entries (got {})", key, most, count);
}

template <class T>
Flaw flaw_of(const std::expected<T, WireError>& parsed) {
  return parsed ? Flaw{} : Flaw{parsed.error().reason};
}

Flaw validate_address(std::string_view address) { return flaw_of(parse_address(address)); }

Flaw validate_promise(Duration promise) {
  return unless(promise >= promise_min && promise <= promise_max,
                "promise_us: must be between 50ms and 60s (got {}us)", promise.count());
}

bool is_printable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7f; });
}

Flaw validate_word(std::string_view key, std::string_view text, std::size_t bytes_max) {
  return unless(!text.empty() && text.size() <= bytes_max && is_printable(text),
                "{}: must be 1 to {} printable ASCII characters without spaces (got {})", key,
                bytes_max, wire::quoted(text));
}

/// These strings are printed to terminals, where control characters could do harm. ASCII controls
/// are one byte. C1 controls are two bytes in UTF-8: C2 followed by 80 to 9F.
bool has_control_characters(std::string_view text) {
  unsigned before = 0;
  return std::ranges::any_of(text, [&before](char c) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_second_kind = std::exchange(before, byte) == 0xc2U && byte < 0xa0U;
    return byte < 0x20U || byte == 0x7fU || is_second_kind;
  });
}

Flaw validate_because(std::string_view text) {
  return first_of(
      {unless(!text.empty() && text.size() <= reason_bytes_max,
              "because: the reason must be 1 to {} bytes long (got {})", reason_bytes_max,
              text.size()),
       unless(!has_control_characters(text),
              "because: the reason must not contain control characters such as newlines (got {})",
              wire::quoted(text))});
}

Flaw validate_voters(std::int64_t voters) {
  return unless(voters % 2 == 1 && std::cmp_less_equal(voters, members_max),
                "voters must be an odd number between 1 and {} (got {})", members_max, voters);
}

/// The first flaw that `validate_one` finds in an item.
template <class Items, class Find>
Flaw first_flaw(const Items& items, Find validate_one) {
  Flaw flaw;
  for (const auto& it : items) {
    if (!flaw) flaw = validate_one(it);
  }
  return flaw;
}

Flaw validate_body(std::string_view body) {
  return unless(body.size() <= body_bytes_max, "body: must be at most {} bytes (got {})",
                body_bytes_max, body.size());
}

Flaw validate_name(const std::string& name) {
  if (names::is_valid_name(name)) return {};
  return "invalid service name " + wire::quoted(name) + ": expected 1 to " +
         std::to_string(names::name_bytes_max) +
         " letters, digits, '.', '_' or '-', starting with a letter or digit";
}

Flaw validate_number_of_names(std::string_view key, std::size_t count) {
  return unless(count <= names::names_max, "{}: must have at most {} services (got {})", key,
                names::names_max, count);
}

}  // namespace

Flaw validate(const Member& member) { return validate_address(member.address); }

Flaw validate(const Limits& limits) { return validate_voters(limits.voters); }

Flaw validate(const DisabledName& disabled) {
  return first_of({validate_name(disabled.name),
                   disabled.because.empty() ? Flaw{} : validate_because(disabled.because)});
}

Flaw validate(const Configuration& config) {
  const auto& members = config.members;
  const auto out_of_order =
      std::ranges::adjacent_find(members, std::ranges::greater_equal{}, &Member::id);
  return first_of(
      {unless(!members.empty() && members.size() <= members_max,
              "members: must have 1 to {} entries (got {})", members_max, members.size()),
       unless(out_of_order == members.end(), "members: must be sorted by id, without duplicates"),
       validate_count("removed", config.removed.size(), Configuration::removed_max),
       validate_count("disabled", config.disabled.size(), Configuration::disabled_max),
       unless(config.token_base <= integer_max - config.stamp.term.value,
              "token_base: too large; the token for this term must be below 2^53"),
       validate_promise(config.promise)});
}

Flaw validate(const Cause& cause) {
  return validate_count("electors", cause.electors.size(), members_max);
}

Flaw validate(const Heartbeat& heartbeat) { return validate_promise(heartbeat.promise); }

Flaw validate(const VoteRequest& request) { return validate_promise(request.promise); }

Flaw validate(const ProtocolRange& protocol) {
  return unless(protocol.min >= 1 && protocol.min <= protocol.max,
                "invalid protocol version range {} to {}", protocol.min, protocol.max);
}

Flaw validate(const Founding& founding) {
  const auto& slots = founding.slots;
  const bool ascend =
      std::ranges::adjacent_find(slots, std::ranges::greater_equal{}) == slots.end();
  return first_of({unless(!slots.empty() && slots.size() <= founders_max,
                          "slots: must have 1 to {} entries (got {})", founders_max, slots.size()),
                   first_flaw(slots, validate_address),
                   unless(ascend, "slots: must be sorted, without duplicates"),
                   validate_promise(founding.promise)});
}

Flaw validate(const Hello& hello) {
  const auto validate_feature = [](const std::string& name) {
    return validate_word("features", name, feature_bytes_max);
  };
  return first_of(
      {validate(hello.protocol), first_flaw(hello.features, validate_feature),
       unless(hello.features.size() <= features_max, "features: must have at most {} entries",
              features_max),
       validate_word("version", hello.version, version_bytes_max),
       flaw_of(parse_cluster_name(hello.cluster)), validate_address(hello.address),
       unless(!hello.founding || !hello.cluster_id,
              "founding: this key is only allowed if the node is not in a cluster yet")});
}

Flaw validate(const Welcome& welcome) {
  return first_of({flaw_of(parse_cluster_name(welcome.cluster)),
                   welcome.goose ? validate_address(welcome.goose->address) : Flaw{},
                   unless(welcome.enrolment || !welcome.goose,
                          "goose: this key is not allowed in the welcome message of a node that is "
                          "not in a cluster yet")});
}

Flaw validate(const Invite& invite) { return validate_address(invite.address); }

Flaw validate(const Call& call) {
  constexpr std::array<std::string_view, 3> methods{"GET", "POST", "DELETE"};
  return first_of(
      {unless(std::ranges::find(methods, call.method) != methods.end(),
              "method: must be GET, POST or DELETE (got {})", wire::quoted(call.method)),
       unless(call.target.starts_with('/') && call.target.size() <= target_bytes_max,
              "target: must start with '/' and be at most {} bytes (got {})", target_bytes_max,
              wire::quoted(call.target)),
       validate_body(call.body)});
}

Flaw validate(const Reply& reply) {
  constexpr std::uint32_t lowest = 200;
  constexpr std::uint32_t highest = 599;
  return first_of({unless(reply.status >= lowest && reply.status <= highest,
                          "status: must be between 200 and 599 (got {})", reply.status),
                   validate_body(reply.body)});
}

Flaw validate(const Unsupported& unsupported) { return validate(UnknownFrame{unsupported.type}); }

Flaw validate(const UnknownFrame& unknown) {
  return validate_word("type", unknown.type, type_bytes_max);
}

Flaw validate(const names::Claim& claim) {
  if (auto flaw = validate_name(claim.name)) return flaw;
  if (claim.is != names::ClaimState::waits && !claim.token) return "token: missing required key";
  if (claim.vips.size() > names::vips_max)
    return "vips: must have at most " + std::to_string(names::vips_max) + " items";
  const auto validate_vip = [](const std::string& it) {
    return validate_word("vips", it, ip_bytes_max);
  };
  if (auto flaw = first_flaw(claim.vips, validate_vip)) return flaw;
  return unless(claim.priority > 0, "priority: must be between 1 and 255 (got 0)");
}

Flaw validate(const names::DelayList& list) {
  if (auto flaw = validate_number_of_names("names", list.names.size())) return flaw;
  return first_flaw(list.names, validate_name);
}

Flaw validate(const names::RenewRequest& request) {
  if (auto flaw = validate_number_of_names("list", request.list.size())) return flaw;
  const auto out_of_order =
      std::ranges::adjacent_find(request.list, std::ranges::greater_equal{}, &names::Claim::name);
  return out_of_order == request.list.end()
             ? Flaw{}
             : Flaw{"list: must be sorted by name, without duplicates"};
}

Flaw validate(const names::Grant& grant) { return validate_name(grant.name); }

Flaw validate(const names::OtherTurn& turn) { return validate_name(turn.name); }

Flaw validate(const names::RenewResponse& response) {
  if (auto flaw = validate_number_of_names("yours", response.yours.size())) return flaw;
  if (auto flaw = validate_number_of_names("end", response.end.size())) return flaw;
  if (auto flaw = validate_number_of_names("elsewhere", response.elsewhere.size())) return flaw;
  if (response.promise > Duration{0}) {
    if (auto flaw = validate_promise(response.promise)) return flaw;
  } else if (response.lasts < names::grant_length(promise_min)) {
    return "lasts_us: must be at least twice the minimum election timeout";
  }
  return first_flaw(response.end, validate_name);
}

Flaw validate(const names::Problem& problem) {
  if (problem.text.size() <= names::Problem::text_bytes_max) return {};
  return "text: must be at most " + std::to_string(names::Problem::text_bytes_max) + " bytes long";
}

Flaw validate(const names::RunnerHello& hello) {
  if (auto flaw = validate(ProtocolRange{hello.versions.min, hello.versions.max})) return flaw;
  // Apply the same rules as for a claim in a RenewRequest.
  return validate(names::Claim{.name = hello.name, .priority = hello.priority});
}

Flaw validate(const names::NodeHello& hello) {
  if (auto flaw = validate(ProtocolRange{hello.versions.min, hello.versions.max})) return flaw;
  return flaw_of(parse_cluster_name(hello.cluster));
}

Flaw validate(const InviteRequest& request) { return validate_address(request.address); }

Flaw validate(const HandoverRequest& request) {
  return first_of({request.to ? validate_word("to", *request.to, address_bytes_max) : Flaw{},
                   request.because ? validate_because(*request.because) : Flaw{}});
}

Flaw validate(const CordonRequest& request) {
  return request.node ? validate_word("node", *request.node, address_bytes_max) : Flaw{};
}

Flaw validate(const DisableRequest& request) {
  return request.because ? validate_because(*request.because) : Flaw{};
}

Flaw validate(const SettingsRequest& request) {
  using std::chrono::milliseconds;
  const auto in_range = [](std::string_view key, std::optional<std::uint64_t> ms, Duration least,
                           Duration most, std::string_view range) {
    const auto from = static_cast<std::uint64_t>(least / milliseconds{1});
    const auto to = static_cast<std::uint64_t>(most / milliseconds{1});
    return unless(!ms || (*ms >= from && *ms <= to), "{} must be between {} (got {}ms)", key, range,
                  ms.value_or(0));
  };
  constexpr Duration least = std::chrono::seconds{1};
  constexpr Duration most = std::chrono::days{30};
  return first_of(
      {unless(request != SettingsRequest{},
              "no setting specified: expected promise_ms, voters, replace_after_ms or "
              "shrink_after_ms"),
       in_range("promise", request.promise_ms, promise_min, promise_max, "50ms and 60s"),
       in_range("replace-after", request.replace_after_ms, least, most, "1s and 30d"),
       in_range("shrink-after", request.shrink_after_ms, least, most, "1s and 30d"),
       request.voters ? validate_voters(static_cast<std::int64_t>(*request.voters)) : Flaw{}});
}

}  // namespace duckduckgoose::wire
