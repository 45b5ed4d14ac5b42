#include "wire/frame.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "wire/described_core.hpp"
#include "wire/described_names.hpp"
#include "wire/typed_json.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(KnownGoose, (), (id, address))
BOOST_DESCRIBE_STRUCT(Founding, (), (born, slots, promise, limits))
BOOST_DESCRIBE_STRUCT(Hello, (),
                      (protocol, features, version, cluster, cluster_id, incarnation, saves,
                       address, may_lead, to, link, founding))
BOOST_DESCRIBE_STRUCT(Invite, (), (address))
BOOST_DESCRIBE_STRUCT(Call, (), (id, method, target, body))
BOOST_DESCRIBE_STRUCT(Reply, (), (id, status, body))
BOOST_DESCRIBE_STRUCT(Unsupported, (), (type))

namespace {

struct WelcomeJson {
  std::string cluster;
  bool fresh = false;
  std::optional<ClusterId> cluster_id;
  std::optional<Configuration> config;
  std::optional<KnownGoose> goose;
};
BOOST_DESCRIBE_STRUCT(WelcomeJson, (), (cluster, fresh, cluster_id, config, goose))
static_assert(json::arity<Welcome>() == 3);

std::optional<std::string> validate(const WelcomeJson& shape) {
  if (shape.fresh == !shape.cluster_id && shape.fresh == !shape.config) return {};
  return "a welcome message must have both cluster_id and config if the node is in a cluster "
         "(fresh=false), and neither otherwise";
}

/// The fields common to all Raft messages.
struct EnvelopeJson {
  std::uint64_t saves = 0;
  Term term;
  ConfigVersion stamp;
  std::optional<Configuration> config;
};
BOOST_DESCRIBE_STRUCT(EnvelopeJson, (), (saves, term, stamp, config))
static_assert(json::arity<WireMessage>() == 6);

std::optional<std::string> validate(const EnvelopeJson& shape) {
  if (!shape.config || shape.config->stamp == shape.stamp) return {};
  return "the keys stamp and config refer to different configurations";
}

constexpr std::array<std::string_view, std::variant_size_v<Body>> body_types{
    "heartbeat", "heartbeat_reply", "vote_request", "vote_reply", "release", "notice", "rejected"};

/// The types of the other frames, in the order of Frame's alternatives.
constexpr std::array<std::string_view, 8> frame_types{
    "hello", "welcome", "invite", "call", "reply", "unsupported", "names_request", "names_reply"};

constexpr std::string_view names_key = "names";
constexpr std::string_view cautious_key = "cautious";
constexpr std::string_view grants_left_key = "grants_left_us";
constexpr std::string_view turns_key = "turns";
constexpr std::string_view delayed_key = "delayed";

}  // namespace

namespace json {

/// The key `type` is already taken by the frame's own type.
template <>
inline constexpr std::string_view json_key<&Unsupported::type> = "unsupported";

template <>
inline constexpr bool is_range<&Hello::protocol> = true;
template <>
inline constexpr bool omit_if_default<&Hello::link> = true;

template <>
struct JsonMapping<Welcome> {
  using Shape = WelcomeJson;
  static Shape to_shape(const Welcome& it) {
    if (!it.enrolment) return {it.cluster, true, std::nullopt, std::nullopt, it.goose};
    return {it.cluster, false, it.enrolment->cluster_id, it.enrolment->config, it.goose};
  }
  static Welcome from_shape(Shape shape) {
    Welcome it{
        .cluster = std::move(shape.cluster), .enrolment = {}, .goose = std::move(shape.goose)};
    if (shape.cluster_id && shape.config)
      it.enrolment = {*shape.cluster_id, std::move(*shape.config)};
    return it;
  }
};

}  // namespace json

namespace {

template <class T>
bool read_names(json::Reader& reader, const boost::json::object& object, NamePayload& to) {
  std::optional<T> names;
  if (!reader.read_member(object, names_key, names)) return false;
  if (names) to.renewal = std::move(*names);
  return true;
}

bool read_names(json::Reader& reader, const boost::json::object& object, const Body& body,
                NamePayload& to) {
  if (std::holds_alternative<Heartbeat>(body)) {
    std::optional<bool> is_cautious;
    if (!reader.read_member(object, cautious_key, is_cautious)) return false;
    to.is_cautious = is_cautious.value_or(false);
    return reader.read_member(object, delayed_key, to.delayed) &&
           read_names<names::RenewResponse>(reader, object, to);
  }
  if (std::holds_alternative<VoteReply>(body)) {
    return reader.read_member(object, grants_left_key, to.grants_left) &&
           reader.read_member(object, turns_key, to.turns);
  }
  if (!std::holds_alternative<HeartbeatReply>(body)) return true;
  return read_names<names::RenewRequest>(reader, object, to);
}

std::expected<Frame, WireError> decode_message(const boost::json::value& tree, std::size_t number) {
  json::Reader reader;
  EnvelopeJson envelope;
  Body body;
  NamePayload name_payload;
  const auto read_body = [&](auto alternative) {
    return reader.read_member(tree.get_object(), "body", body.emplace<alternative>());
  };
  if (!reader.read(tree, envelope) ||
      !boost::mp11::mp_with_index<std::variant_size_v<Body>>(number, read_body) ||
      !read_names(reader, tree.get_object(), body, name_payload)) {
    return std::unexpected(reader.error());
  }
  return WireMessage{.saves = envelope.saves,
                     .term = envelope.term,
                     .stamp = envelope.stamp,
                     .config = std::move(envelope.config),
                     .body = std::move(body),
                     .name_payload = std::move(name_payload)};
}

}  // namespace

std::expected<Frame, WireError> decode_frame(std::string_view text) {
  const auto frame = json::parse_typed(text, frame_bytes_max, "a frame");
  if (!frame) return std::unexpected(frame.error());
  if (auto flaw = validate(UnknownFrame{frame->type})) return invalid(*flaw);
  const auto message = std::ranges::find(body_types, frame->type);
  if (message == body_types.end()) return json::read_one_of<Frame>(frame_types, *frame);
  return decode_message(frame->tree, static_cast<std::size_t>(message - body_types.begin()));
}

Message to_message(WireMessage wire_message, const LinkEnds& ends) {
  return {.cluster = ends.cluster,
          .from = ends.from,
          .to = ends.to,
          .saves = wire_message.saves,
          .term = wire_message.term,
          .stamp = wire_message.stamp,
          .config = std::move(wire_message.config),
          .body = std::move(wire_message.body)};
}

std::string encode(const Hello& it) { return json::write_one_of<Frame>(frame_types, it); }
std::string encode(const Welcome& it) { return json::write_one_of<Frame>(frame_types, it); }
std::string encode(const Invite& it) { return json::write_one_of<Frame>(frame_types, it); }
std::string encode(const Call& it) { return json::write_one_of<Frame>(frame_types, it); }
std::string encode(const Reply& it) { return json::write_one_of<Frame>(frame_types, it); }
std::string encode(const Unsupported& it) { return json::write_one_of<Frame>(frame_types, it); }
std::string encode(const names::RenewRequest& it) {
  return json::write_one_of<Frame>(frame_types, it);
}
std::string encode(const names::RenewResponse& it) {
  return json::write_one_of<Frame>(frame_types, it);
}

std::string encode(const Message& message, const NamePayload& name_payload) {
  std::string out = json::begin_typed(type_of(message.body));
  json::write_members(out,
                      EnvelopeJson{message.saves, message.term, message.stamp, message.config});
  std::visit([&out](const auto& body) { json::write_member(out, "body", body); }, message.body);
  if (const auto* request = std::get_if<names::RenewRequest>(&name_payload.renewal)) {
    json::write_member(out, names_key, *request);
  } else if (const auto* response = std::get_if<names::RenewResponse>(&name_payload.renewal)) {
    json::write_member(out, names_key, *response);
  }
  if (name_payload.is_cautious) json::write_member(out, cautious_key, true);
  json::write_member(out, grants_left_key, name_payload.grants_left);
  json::write_member(out, turns_key, name_payload.turns);
  json::write_member(out, delayed_key, name_payload.delayed);
  out += '}';
  return out;
}

std::string_view type_of(const Body& body) { return body_types.at(body.index()); }

std::string_view enum_name(Refusal refusal) { return json::enum_text(refusal); }

std::optional<std::uint32_t> negotiate(ProtocolRange mine, ProtocolRange theirs) {
  const std::uint32_t highest = std::min(mine.max, theirs.max);
  if (highest < std::max(mine.min, theirs.min)) return std::nullopt;
  return highest;
}

}  // namespace duckduckgoose::wire
