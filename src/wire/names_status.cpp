#include "wire/names_status.hpp"

#include <algorithm>
#include <chrono>

#include "names/messages.hpp"
#include "wire/described_goose.hpp"
#include "wire/described_names.hpp"
#include "wire/ids.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(WaitingNode, (), (id, address, link_down))
BOOST_DESCRIBE_STRUCT(MachineState, (), (id, address, state, why, unready, gave_up))
BOOST_DESCRIBE_STRUCT(DisabledStatus, (), (since, because, stopped, ran_on))
BOOST_DESCRIBE_STRUCT(ServiceStatus, (),
                      (name, holder, cause, token, since_ms, longer, free_in_ms, leaves, runners,
                       waiting, state, why, state_ms, vips, differs, spare_optional, machines,
                       delay_ms, stopping, disabled, link_down, units, vip_unusable, command_alive,
                       delay_is_default, vip_owner, work_ms))
BOOST_DESCRIBE_STRUCT(NamesPage, (), (names, next))
BOOST_DESCRIBE_STRUCT(NameStatus, (),
                      (mode, name, id, cluster, cluster_id, address, token, lease_ms, goose, cause,
                       since, since_ms, longer, was_goose_ms, priority, healthy, on_duck_failure,
                       insecure, secure, promise_ms, version, held_for_ms, state, why, vips,
                       disabled))

template <>
inline constexpr std::string_view json::json_key<&ServiceStatus::holder> = "goose";
template <>
inline constexpr bool json::is_lenient<NamesPage> = true;
template <>
inline constexpr bool json::is_lenient<NameStatus> = true;
template <>
inline constexpr bool json::omit_if_default<&MachineState::unready> = true;
template <>
inline constexpr bool json::omit_if_default<&MachineState::gave_up> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::vip_unusable> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::command_alive> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::delay_is_default> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::vip_owner> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::work_ms> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::vips> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::units> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::differs> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::spare_optional> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::machines> = true;
template <>
inline constexpr bool json::omit_if_default<&ServiceStatus::link_down> = true;
template <>
inline constexpr bool json::omit_if_default<&WaitingNode::link_down> = true;
template <>
inline constexpr bool json::omit_if_default<&NameStatus::vips> = true;
/// The JSON includes only some of Status's members, but all of NameStatus's own.
template <>
inline constexpr bool json::fully_described<NameStatus> = json::arity<NameStatus>() == 9;

std::optional<NamePath> parse_name_path(std::string_view path) {
  if (!path.starts_with(names_path)) return std::nullopt;
  path.remove_prefix(names_path.size());
  if (!path.starts_with('/')) return std::nullopt;
  path.remove_prefix(1);
  const std::size_t end = std::min(path.find('/'), path.size());
  const NamePath found{.name = path.substr(0, end), .rest = path.substr(end)};
  return names::is_valid_name(found.name) ? std::optional{found} : std::nullopt;
}

std::string service_path(std::string_view name, std::string_view rest) {
  if (name.empty()) return std::string{rest};
  return std::string{names_path}.append("/").append(name).append(rest);
}

std::string to_json(const NamesPage& page) { return json::stringify(page); }

std::expected<NamesPage, WireError> parse_names(std::string_view json) {
  return json::parse_as<NamesPage>(json, response_bytes_max);
}

std::string to_json(const NameStatus& status) {
  return status.name.empty() ? to_json(static_cast<const Status&>(status))
                             : json::stringify(status);
}

std::expected<NameStatus, WireError> parse_name_status(std::string_view name,
                                                       std::string_view json) {
  if (!name.empty()) return json::parse_as<NameStatus>(json, response_bytes_max);
  auto status = parse_status(json);
  if (!status) return std::unexpected(status.error());
  return NameStatus{*std::move(status)};
}

std::optional<std::string> validate(const ServiceStatus& service) {
  if (names::is_valid_name(service.name)) return std::nullopt;
  return "name: " + wire::quoted(service.name) + " is not a valid service name";
}

std::string describe_trouble(const ServiceStatus& service) {
  if (service.cause) return *service.cause;
  if (!service.free_in_ms) return {};
  static constexpr std::uint64_t shown_max = 3'600'000;  // the value comes from external input
  const auto text_of = [](std::uint64_t ms) {
    return format_duration(std::chrono::milliseconds{std::min(ms, shown_max)});
  };
  const std::string left = text_of(*service.free_in_ms);
  const std::string delay =
      service.delay_ms ? "the " + text_of(*service.delay_ms) + " takeover delay" : "";
  const std::string takeover = "; another machine can take over in " + left +
                               (delay.empty() ? "" : ", when " + delay + " ends");
  const auto blame = [&](const auto& node, const char* silence) {
    const std::string machine = node.address.value_or(short_id(node.id));
    return (service.why ? "on " + machine + ", " + *service.why : machine + silence) + takeover;
  };
  if (service.stopping)
    return blame(*service.stopping, " has not confirmed that the service has stopped");
  if (!service.holder) {
    return "waiting another " + left +
           (delay.empty() ? " in case the service is still running somewhere"
                          : " for " + delay + " to end");
  }
  return blame(*service.holder, " is not responding");
}

}  // namespace duckduckgoose::wire
