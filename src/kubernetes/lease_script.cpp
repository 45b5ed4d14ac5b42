#include "kubernetes/lease_script.hpp"

#include <utility>

#include "kubernetes/lease_client.hpp"

namespace duckduckgoose::kubernetes {

namespace {

constexpr std::string_view version_key = "version=";

/// A LeaseClient with its own event loop.
struct BlockingClient {
  /// Reads and writes use the one-minute watch timeout too, because the API server also times out a
  /// request after one minute.
  BlockingClient(const ApiAccess& access, const ObjectName& lease)
      : client{loop, access, lease, LeaseClient::watch_timeout} {}

  /// Returns a callback that stores a request's result and stops the loop.
  template <class Result>
  auto into(Result& result) {
    return [this, &result](Result it) {
      result = std::move(it);
      loop.stop();
    };
  }

  net::Loop loop;
  LeaseClient client;
};

}  // namespace

std::expected<std::string, ApiError> read_lease(const ApiAccess& access, const ObjectName& lease) {
  BlockingClient it{access, lease};
  std::expected<elector::ReadResult, ApiError> read;
  it.client.read(it.into(read));
  it.loop.run();
  if (!read) return std::unexpected{read.error()};
  if (read->version.empty()) return std::unexpected{it.client.not_found_error()};
  return (read->record ? to_text(*read->record) + "," : "") + std::string{version_key} +
         read->version;
}

std::expected<void, ApiError> swap_lease(const ApiAccess& access, const ObjectName& lease,
                                         std::string_view before, const std::string& after) {
  const std::size_t version = before.rfind(version_key);
  const auto record = elector::parse_record(after);
  if (version == std::string_view::npos || !record) {
    return std::unexpected{ApiError{
        exit_code::usage, "OLD must be the output of `read`, and NEW must be a lease record"}};
  }
  BlockingClient it{access, lease};
  std::optional<ApiError> error;
  it.client.swap(std::string{before.substr(version + version_key.size())}, *record, after,
                 it.into(error));
  it.loop.run();
  if (error) return std::unexpected{*error};
  return {};
}

ApiError watch_lease(const ApiAccess& access, const ObjectName& lease,
                     std::function<void()> on_change) {
  BlockingClient it{access, lease};
  ApiError error;
  it.client.watch(std::move(on_change), it.into(error));
  it.loop.run();
  return error;
}

}  // namespace duckduckgoose::kubernetes
