#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "net/exchange.hpp"
#include "net/loop.hpp"
#include "os/exit_code.hpp"
#include "wire/address.hpp"

/// The objects that a pod reads and writes through the Kubernetes API server: the Lease for
/// `--elector`, and the EndpointSlice for `--kubernetes-service`.
namespace duckduckgoose::kubernetes {

/// How a pod reaches the API server.
struct ApiAccess {
  std::optional<wire::Address> server{};  ///< None: this process is not running in a pod.
  /// The service account's directory, which contains `token`, `ca.crt` and `namespace`.
  std::string account_directory = "/var/run/secrets/kubernetes.io/serviceaccount";
};

/// The name of a Kubernetes object. Neither part needs escaping in a URL.
struct ObjectName {
  std::string name_space;
  std::string name;
  [[nodiscard]] std::string text() const { return name_space + "/" + name; }
};

/// True if `text` is a valid name for a Kubernetes object or namespace.
[[nodiscard]] bool is_object_name(std::string_view text);

/// This pod's namespace. None: the pod has no service account.
[[nodiscard]] std::optional<std::string> own_namespace(const ApiAccess& access);

/// Why a request failed: an exit code, and a message that says how to fix it.
struct ApiError {
  int exit_code = 0;
  std::string message;
  /// True if retrying will not help, because a permission, token or setting is wrong.
  [[nodiscard]] bool is_refusal() const { return exit_code != exit_code::try_again; }
};

/// Describes a request for use in an error message.
struct RequestInfo {
  std::string_view verb;            ///< The RBAC verb that the request needs: "patch".
  std::string object;               ///< The request's target: "Lease default/mail".
  std::string_view required_verbs;  ///< All verbs that the Role needs: "get, watch and patch".
};

/// Builds the error for a response with an unexpected status.
[[nodiscard]] ApiError response_error(const net::ClientResponse& response,
                                      const RequestInfo& request_info);

/// Sends requests to the API server, one at a time, as the pod's service account. The connection is
/// reused, except after status 401, 429 or 5xx. The token and CA certificate are reread for each
/// request, because Kubernetes rotates both while a pod is running.
class ApiClient {
 public:
  using Result = std::expected<net::ClientResponse, ApiError>;

  /// If there is no response within `timeout`, the request fails and its connection is closed.
  ApiClient(net::Loop& loop, ApiAccess access, Duration timeout)
      : loop_{loop}, access_{std::move(access)}, timeout_{timeout}, http_{loop} {}

  /// Adds the server and credentials to `request` and sends it. `on_result` is called once, from
  /// the event loop, and can send the next request.
  void send(net::ClientRequest request, std::function<void(Result)> on_result);

 private:
  [[nodiscard]] std::expected<std::string, ApiError> read_account();

  net::Loop& loop_;
  ApiAccess access_;
  Duration timeout_;
  std::string ca_pem_;  ///< The contents of `ca.crt` that `credentials_` was built from.
  std::optional<trust::Credentials> credentials_;
  net::HttpClient http_;
  net::Timer error_timer_;  ///< Reports a request that could not be sent.
};

}  // namespace duckduckgoose::kubernetes
