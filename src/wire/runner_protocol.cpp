#include "wire/runner_protocol.hpp"

#include <array>

#include "wire/described_names.hpp"
#include "wire/typed_json.hpp"

namespace duckduckgoose {

namespace names {

BOOST_DESCRIBE_STRUCT(RunnerHello, (),
                      (versions, version, run, name, priority, hook, alone, has_vip, delay, job,
                       records, notices, vips, default_delay, stays))
BOOST_DESCRIBE_STRUCT(NodeHello, (),
                      (versions, version, cluster, id, refused, delays, jobs, notices, holds,
                       problems, failing))
BOOST_DESCRIBE_STRUCT(Report, (),
                      (trouble, on_duck_failure, notes, state, why, fingerprints, unready, reaped,
                       unhealthy_token, units, stranded, gave_up, vip_unusable, command_alive,
                       failed_token, left_token, returned_token))
BOOST_DESCRIBE_STRUCT(Problem, (), (text, count, crashed))
BOOST_DESCRIBE_STRUCT(RunnerWakeup, (), ())
BOOST_DESCRIBE_STRUCT(RunnerNotice, (), (has_goose, token, cause))
BOOST_DESCRIBE_STRUCT(HoldRequest, (), (number, name, wanted))
BOOST_DESCRIBE_STRUCT(HoldResponse, (), (number, token, lasts, running, superseded))

}  // namespace names

namespace wire {

namespace {

struct RunnerRequestJson {
  std::uint64_t number = 0;
  names::ClaimState is = names::ClaimState::waits;
  std::optional<Token> token;
  std::optional<ClusterId> cluster_id;
  std::optional<Duration> left_us;
  bool frees_vip = false;
  Duration stop{0};
  bool failed = false;
  bool blocks = false;
  names::CarrierState link = names::CarrierState::up;
  bool last_resort = false;
  std::optional<Duration> lapsed_us;
  bool flaky = false;
  bool unchecked = false;
  bool repeat = false;
  bool dampened = false;
};
BOOST_DESCRIBE_STRUCT(RunnerRequestJson, (),
                      (number, is, token, cluster_id, left_us, frees_vip, stop, failed, blocks,
                       link, last_resort, lapsed_us, flaky, unchecked, repeat, dampened))
static_assert(json::arity<names::RunnerRequest>() == 16);

std::optional<std::string> validate(const RunnerRequestJson& shape) {
  if (!holds_name(shape.is) || (shape.token && shape.cluster_id && shape.left_us)) return {};
  return "a runner that holds the lease must send token, cluster_id and left_us";
}

struct RunnerResponseJson {
  std::uint64_t number = 0;
  std::optional<Token> token;
  std::optional<Duration> lasts_us;
  std::optional<Duration> promise_us;
  std::optional<ClusterId> cluster_id;
  bool late = false;
  bool end = false;
  std::string goose;
  std::string why;
  bool disabled = false;
  std::string conflict;
  bool superseded = false;
  std::string vip_refused;
  bool after_lapse = false;
  bool delayed = false;
};
BOOST_DESCRIBE_STRUCT(RunnerResponseJson, (),
                      (number, token, lasts_us, promise_us, cluster_id, late, end, goose, why,
                       disabled, conflict, superseded, vip_refused, after_lapse, delayed))
static_assert(json::arity<names::RunnerResponse>() == 15);

std::optional<std::string> validate(const RunnerResponseJson& shape) {
  const bool has_token = shape.token.has_value();
  if (has_token == shape.lasts_us.has_value() && has_token == shape.promise_us.has_value() &&
      has_token == shape.cluster_id.has_value()) {
    return {};
  }
  return "token, lasts_us, promise_us and cluster_id must be all present or all absent";
}

constexpr std::array<std::string_view, 6> runner_types{"runner", "ask",  "report",
                                                       "job",    "hold", "problem"};
constexpr std::array<std::string_view, 6> node_types{"node", "answer", "call",
                                                     "run",  "notice", "held"};

}  // namespace

namespace json {

template <>
inline constexpr std::string_view json_key<&names::RunnerHello::versions> = "protocol";
template <>
inline constexpr std::string_view json_key<&names::NodeHello::versions> = "protocol";
template <>
inline constexpr std::string_view json_key<&names::Report::fingerprints> = "job";
template <>
inline constexpr bool is_range<&names::RunnerHello::versions> = true;
template <>
inline constexpr bool is_range<&names::NodeHello::versions> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::hook> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::alone> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::notes> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::state> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::why> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::fingerprints> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::unready> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::stranded> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::gave_up> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::vip_unusable> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::command_alive> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::reaped> = true;
template <>
inline constexpr bool omit_if_default<&names::Report::units> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::delay> = true;
template <>
inline constexpr bool omit_if_default<&names::NodeHello::delays> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::job> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::records> = true;
template <>
inline constexpr bool omit_if_default<&names::NodeHello::jobs> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::notices> = true;
template <>
inline constexpr bool omit_if_default<&names::NodeHello::notices> = true;
template <>
inline constexpr bool omit_if_default<&names::NodeHello::holds> = true;
template <>
inline constexpr bool omit_if_default<&names::NodeHello::problems> = true;
template <>
inline constexpr bool omit_if_default<&names::NodeHello::failing> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::stays> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::failed> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::blocks> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::link> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::last_resort> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::frees_vip> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::stop> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::late> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::end> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::goose> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::why> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::disabled> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::conflict> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::superseded> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::vip_refused> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::after_lapse> = true;
template <>
inline constexpr bool omit_if_default<&RunnerResponseJson::delayed> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::default_delay> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::flaky> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::unchecked> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::repeat> = true;
template <>
inline constexpr bool omit_if_default<&RunnerRequestJson::dampened> = true;
template <>
inline constexpr bool omit_if_default<&names::RunnerHello::vips> = true;
template <>
inline constexpr bool omit_if_default<&names::HoldResponse::superseded> = true;

template <>
struct JsonMapping<names::RunnerRequest> {
  using Shape = RunnerRequestJson;
  static Shape to_shape(const names::RunnerRequest& it) {
    return {.number = it.number,
            .is = state_to_send(it.is, it.last_resort),
            .token = it.token,
            .cluster_id = it.cluster_id,
            .left_us = holds_name(it.is) ? std::optional{it.left} : std::nullopt,
            .frees_vip = it.frees_vip,
            .stop = it.stop,
            .failed = it.failed,
            .blocks = it.blocks,
            .link = it.link,
            .last_resort = it.last_resort,
            .lapsed_us = it.lapsed,
            .flaky = it.flaky,
            .unchecked = it.unchecked,
            .repeat = it.repeat,
            .dampened = it.dampened};
  }
  static names::RunnerRequest from_shape(const Shape& shape) {
    const Duration left = holds_name(shape.is) ? *shape.left_us : Duration{0};
    names::RunnerRequest request{.number = shape.number,
                                 .is = shape.is,
                                 .token = shape.token,
                                 .cluster_id = shape.cluster_id,
                                 .left = left,
                                 .frees_vip = shape.frees_vip,
                                 .stop = shape.stop,
                                 .failed = shape.failed,
                                 .blocks = shape.blocks,
                                 .link = shape.link,
                                 .last_resort = shape.last_resort,
                                 .lapsed = shape.lapsed_us,
                                 .flaky = shape.flaky,
                                 .unchecked = shape.unchecked,
                                 .repeat = shape.repeat,
                                 .dampened = shape.dampened};
    decode_last_resort(request);
    return request;
  }
};

template <>
struct JsonMapping<names::RunnerResponse> {
  using Shape = RunnerResponseJson;
  static Shape to_shape(const names::RunnerResponse& it) {
    return {.number = it.number,
            .token = it.token,
            .lasts_us = it.token ? std::optional{it.lasts} : std::nullopt,
            .promise_us = it.token ? std::optional{it.promise} : std::nullopt,
            .cluster_id = it.cluster_id,
            .late = it.late,
            .end = it.end,
            .goose = it.goose,
            .why = it.why,
            .disabled = it.disabled,
            .conflict = it.conflict,
            .superseded = it.superseded,
            .vip_refused = it.vip_refused,
            .after_lapse = it.after_lapse,
            .delayed = it.delayed};
  }
  static names::RunnerResponse from_shape(const Shape& shape) {
    return {.number = shape.number,
            .token = shape.token,
            .lasts = shape.lasts_us.value_or(Duration{0}),
            .promise = shape.promise_us.value_or(Duration{0}),
            .cluster_id = shape.cluster_id,
            .late = shape.late,
            .end = shape.end,
            .goose = shape.goose,
            .why = shape.why,
            .disabled = shape.disabled,
            .conflict = shape.conflict,
            .superseded = shape.superseded,
            .vip_refused = shape.vip_refused,
            .after_lapse = shape.after_lapse,
            .delayed = shape.delayed};
  }
};

}  // namespace json

namespace {

std::string runner_line(const auto& it) {
  return json::write_one_of<RunnerMessage>(runner_types, it) + '\n';
}
std::string node_line(const auto& it) {
  return json::write_one_of<NodeMessage>(node_types, it) + '\n';
}

}  // namespace

std::expected<RunnerMessage, WireError> decode_runner_message(std::string_view text) {
  const auto line = json::parse_typed(text, line_bytes_max, "a line");
  if (!line) return std::unexpected(line.error());
  return json::read_one_of<RunnerMessage>(runner_types, *line);
}

std::expected<NodeMessage, WireError> decode_node_message(std::string_view text) {
  const auto line = json::parse_typed(text, line_bytes_max, "a line");
  if (!line) return std::unexpected(line.error());
  return json::read_one_of<NodeMessage>(node_types, *line);
}

std::string encode_line(const names::RunnerHello& it) { return runner_line(it); }
std::string encode_line(const names::RunnerRequest& it) { return runner_line(it); }
std::string encode_line(names::Report it) {
  if (std::string whole = runner_line(it); whole.size() <= line_bytes_max) return whole;
  constexpr std::size_t trouble_bytes_kept = 300;
  const auto is_too_long = [&it] { return runner_line(it).size() > line_bytes_max; };
  for (std::size_t count = it.notes.size(); count > 0 && is_too_long(); --count) {
    it.notes.resize(count);
    it.notes.back() = "some warnings are only in the runner's log";
  }
  if (is_too_long()) it.why.clear();  // It can duplicate `trouble`.
  while (it.trouble.size() > trouble_bytes_kept && it.trouble.contains(' ') && is_too_long())
    it.trouble.resize(it.trouble.rfind(' '));
  while (!it.units.empty() && is_too_long()) it.units.pop_back();
  while (!it.fingerprints.empty() && is_too_long()) it.fingerprints.pop_back();
  return runner_line(it);
}
std::string encode_line(const names::Problem& it) { return runner_line(it); }
std::string encode_line(const names::NodeHello& it) { return node_line(it); }
std::string encode_line(const names::RunnerResponse& it) { return node_line(it); }
std::string encode_line(const names::RunnerWakeup& it) { return node_line(it); }
std::string encode_line(const names::RunnerNotice& it) { return node_line(it); }
std::string encode_line(const jobs::JobRequest& it) { return runner_line(it); }
std::string encode_line(const jobs::JobResponse& it) { return node_line(it); }
std::string encode_line(const names::HoldRequest& it) { return runner_line(it); }
std::string encode_line(const names::HoldResponse& it) { return node_line(it); }

}  // namespace wire
}  // namespace duckduckgoose
