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

/// The objects that a pod reads and writes at the API server of Kubernetes: the Lease of
/// `--elector`, and the EndpointSlice of `--kubernetes-service`.
namespace duckduckgoose::kubernetes {

/// How a pod reaches the API server.
struct ApiAccess {
  std::optional<wire::Address> server{};  ///< None: this process runs in no pod.
  /// The folder of the service account, with the files `token`, `ca.crt` and `namespace`.
  std::string account = "/var/run/secrets/kubernetes.io/serviceaccount";
};

/// The name of an object of Kubernetes. Neither part needs escapes in a URL.
struct ObjectName {
  std::string space;  ///< The namespace.
  std::string name;
  [[nodiscard]] std::string text() const { return space + "/" + name; }
};

/// True if Kubernetes permits `text` as the name of an object or a namespace.
[[nodiscard]] bool is_object_name(std::string_view text);

/// The namespace of this pod. None: the pod has no service account.
[[nodiscard]] std::optional<std::string> own_namespace(const ApiAccess& access);

/// Why a request has failed: an exit code, and a sentence that says what to do.
struct ApiError {
  int exit_code = 0;
  std::string message;
  /// True if waiting does not help, because a right, a token or a setting is wrong.
  [[nodiscard]] bool is_refusal() const { return exit_code != exit_code::try_again; }
};

/// The request to which a response belongs, in the words of an error message.
struct Attempt {
  std::string_view verb;    ///< The right that the request needs: "patch".
  std::string object;       ///< The object of the request: "Lease default/mail".
  std::string_view rights;  ///< All verbs that the Role needs: "get, watch and patch".
};

/// Explains a response whose status the caller has not expected.
[[nodiscard]] ApiError error_of(const net::ClientResponse& response, const Attempt& attempt);

/// Sends requests to the API server as the service account of the pod, one at a time, and keeps
/// the connection between them, except after status 401, 429 or 5xx. Each request reads the token
/// and the authority again, because Kubernetes replaces both while a pod runs.
class ApiClient {
 public:
  using Result = std::expected<net::ClientResponse, ApiError>;

  /// A request and its connection are given up after `timeout` without an answer.
  ApiClient(net::Loop& loop, ApiAccess access, Duration timeout)
      : loop_{loop}, access_{std::move(access)}, timeout_{timeout}, http_{loop} {}

  /// Adds the server and the credentials to `request`, and sends it. `on_result` is called once,
  /// from the loop, and may send the next request.
  void send(net::ClientRequest request, std::function<void(Result)> on_result);

 private:
  [[nodiscard]] std::expected<std::string, ApiError> read_account();

  net::Loop& loop_;
  ApiAccess access_;
  Duration timeout_;
  std::string authority_;  ///< The text of `ca.crt` from which `credentials_` were made.
  std::optional<trust::Credentials> credentials_;
  net::HttpClient http_;
  net::Timer error_timer_;  ///< Reports a request that could not be sent.
};

}  // namespace duckduckgoose::kubernetes
