#include "wire/lease.hpp"

#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

namespace {

const boost::json::value* value_at(const boost::json::value& tree, std::string_view path) {
  boost::system::error_code ignored;
  return tree.find_pointer({path.data(), path.size()}, ignored);
}

std::string text_at(const boost::json::value& tree, std::string_view path) {
  const boost::json::value* const found = value_at(tree, path);
  if (found == nullptr || !found->is_string()) return {};
  return {found->get_string().data(), found->get_string().size()};
}

/// Kubernetes refuses a time that does not have exactly six digits behind the point.
std::string micro_time(WallTime time) {
  std::string text = to_text(time);
  text.insert(text.size() - 1, "000");
  return text;
}

}  // namespace

std::expected<Lease, WireError> parse_lease(std::string_view json) {
  const auto tree = json::parse(json, answer_bytes_max);
  if (!tree) return std::unexpected(tree.error());
  Lease lease{.version = text_at(*tree, "/metadata/resourceVersion"),
              .record = text_at(*tree, "/metadata/annotations/duckduckgoose~1record"),
              .holder = text_at(*tree, "/spec/holderIdentity"),
              .strategy = text_at(*tree, "/spec/strategy")};
  const boost::json::value* const seconds = value_at(*tree, "/spec/leaseDurationSeconds");
  if (seconds != nullptr && seconds->is_int64()) {
    lease.duration = std::chrono::seconds{seconds->get_int64()};
  }
  if (lease.version.empty()) return invalid("it has no resourceVersion");
  return lease;
}

std::string patch_of(const Lease& lease, WallTime acquired, WallTime renewed) {
  std::string out = R"({"metadata":{)";
  json::write_member(out, "resourceVersion", lease.version);
  out += R"(,"annotations":{)";
  json::write_member(out, "duckduckgoose/record", lease.record);
  out += R"(}},"spec":{)";
  json::write_member(out, "holderIdentity", lease.holder);
  json::write_member(out, "leaseDurationSeconds", lease.duration.count());
  json::write_member(out, "acquireTime", micro_time(acquired));
  json::write_member(out, "renewTime", micro_time(renewed));
  return out + "}}";
}

std::string message_in(std::string_view json) {
  const auto tree = json::parse(json, answer_bytes_max);
  return tree ? text_at(*tree, "/message") : "";
}

}  // namespace duckduckgoose::wire
