#include "wire/expected_services.hpp"

#include "wire/described_core.hpp"
#include "wire/described_names.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_ENUM(ExpectedState, present, missing, retired)
BOOST_DESCRIBE_STRUCT(ExpectedService, (), (name, version, state, delay))
BOOST_DESCRIBE_STRUCT(ExpectedList, (), (cluster_id, services))

std::optional<std::string> validate(const ExpectedService& service) {
  if (!names::is_valid_name(service.name)) return "invalid service name";
  if (service.version > integer_max / 2) return "invalid version";
  return std::nullopt;
}

std::string to_json(const ExpectedList& list) { return json::stringify(list); }

std::expected<ExpectedList, WireError> parse_expected_list(std::string_view json) {
  return json::parse_as<ExpectedList>(json, body_bytes_max);
}

}  // namespace duckduckgoose::wire
