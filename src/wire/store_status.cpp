#include "wire/store_status.hpp"

#include "wire/described_goose.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(StoreHolder, (), (address))
BOOST_DESCRIBE_STRUCT(StoreStatus, (),
                      (mode, name, token, lease_ms, goose, cause, version, held_for_ms))

template <>
inline constexpr bool json::null_if_none<StoreHolder> = true;

std::string to_json(const StoreStatus& status) { return json::stringify(status); }

std::expected<StoreStatus, WireError> parse_store_status(std::string_view json) {
  return json::parse_as<StoreStatus>(json, response_bytes_max);
}

}  // namespace duckduckgoose::wire
