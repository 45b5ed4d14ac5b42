#include "kubernetes/api_client.hpp"

#include <fmt/format.h>

#include <utility>

#include "os/text_file.hpp"
#include "wire/kubernetes.hpp"

namespace duckduckgoose::kubernetes {

namespace {

std::string first_line_of(const std::string& path) {
  const std::string text = os::read_or_empty(path, os::settings_bytes_max);
  return text.substr(0, text.find('\n'));
}

/// True if this status might be caused by a single faulty API server. Several servers can share one
/// address, so a new connection might reach a healthy one.
bool suggests_faulty_server(unsigned status) {
  return status == 401 || status == 429 || status >= 500;
}

}  // namespace

bool is_object_name(std::string_view text) {
  constexpr std::size_t bytes_max = 253;
  constexpr std::string_view permitted = "abcdefghijklmnopqrstuvwxyz0123456789-.";
  return !text.empty() && text.size() <= bytes_max && text.front() != '.' && text.front() != '-' &&
         text.find_first_not_of(permitted) == std::string_view::npos;
}

std::optional<std::string> own_namespace(const ApiAccess& access) {
  std::string name_space = first_line_of(access.account_directory + "/namespace");
  return is_object_name(name_space) ? std::optional{std::move(name_space)} : std::nullopt;
}

ApiError response_error(const net::ClientResponse& response, const RequestInfo& request_info) {
  std::string message = wire::parse_error_message(response.body);
  if (message.empty()) message = "status " + std::to_string(response.status);
  switch (response.status) {
    case 401:
      return {exit_code::unauthorised,
              "the API server rejected this pod's token; if this persists, delete the pod"};
    case 403:
      return {exit_code::unauthorised,
              fmt::format("this pod is not allowed to {} {}; its service account needs a Role that "
                          "grants {} on that object (API server: {})",
                          request_info.verb, request_info.object, request_info.required_verbs,
                          message)};
    case 404:
      return {exit_code::configuration,
              request_info.object + " does not exist; apply the manifest that defines it"};
    default:
      return {exit_code::try_again, fmt::format("cannot {} {} (API server: {})", request_info.verb,
                                                request_info.object, message)};
  }
}

void ApiClient::send(net::ClientRequest request, std::function<void(Result)> on_result) {
  const auto token = read_account();
  if (!token) {
    error_timer_ =
        loop_.timer_at(net::Loop::now(), [on_result = std::move(on_result), why = token.error()] {
          on_result(std::unexpected{why});
        });
    return;
  }
  const std::string address = wire::to_text(*access_.server);
  request.address = address;
  request.credentials = &*credentials_;
  request.token = *token;
  request.keep_alive = true;
  http_.send(request, timeout_,
             [this, on_result = std::move(on_result)](net::HttpClient::Result result) {
               if (result && suggests_faulty_server(result->status)) http_.disconnect();
               if (result) return on_result(*std::move(result));
               on_result(std::unexpected{
                   ApiError{exit_code::try_again, "the API server " + result.error().text()}});
             });
}

/// Returns the token and refreshes `credentials_`.
std::expected<std::string, ApiError> ApiClient::read_account() {
  const auto fail = [](std::string message) {
    return std::unexpected{ApiError{exit_code::configuration, std::move(message)}};
  };
  if (!access_.server) {
    return fail(
        "this process is not running in a Kubernetes pod: KUBERNETES_SERVICE_HOST and "
        "KUBERNETES_SERVICE_PORT are unset or invalid");
  }
  const std::string token_file = access_.account_directory + "/token";
  const std::string authority_file = access_.account_directory + "/ca.crt";
  std::string token = first_line_of(token_file);
  std::string authority = os::read_or_empty(authority_file, os::settings_bytes_max);
  if (!credentials_ || authority != ca_pem_) {
    credentials_ = trust::Credentials::for_anonymous(authority_file, access_.server->host);
    ca_pem_ = std::move(authority);
  }
  if (!token.empty() && credentials_) return token;
  return fail("this pod has no service account: cannot read " +
              (token.empty() ? token_file : authority_file));
}

}  // namespace duckduckgoose::kubernetes
