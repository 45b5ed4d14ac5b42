#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>

#include "kubernetes/api_client.hpp"
#include "os/descriptor.hpp"
#include "trust/pem.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::kubernetes::test {

inline std::string text_of(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream{path}.rdbuf();
  return text.str();
}

/// A mock Kubernetes API server that serves one client at a time over TLS. It also provides the
/// service account files of the client's pod.
class ApiServer {
 public:
  ApiServer() {
    EXPECT_NE(mkdtemp(directory_.data()), nullptr);
    std::ofstream{directory_ + "/token"} << "secret-1";
    std::ofstream{directory_ + "/ca.crt"} << trust::issue_pem(secrets_, trust::Role::node, {});
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(bind(door_.get(), reinterpret_cast<const sockaddr*>(&address), size), 0);
    EXPECT_EQ(listen(door_.get(), 1), 0);
    getsockname(door_.get(), reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
  }
  ~ApiServer() { std::filesystem::remove_all(directory_); }
  ApiServer(const ApiServer&) = delete;
  ApiServer& operator=(const ApiServer&) = delete;

  [[nodiscard]] ApiAccess access(const std::string& host = "127.0.0.1") const {
    return {.server = wire::Address{host, port_}, .account_directory = directory_};
  }
  [[nodiscard]] const std::string& directory() const { return directory_; }
  [[nodiscard]] const std::string& request() const { return request_; }

  /// Runs `ask`, and sends `answer` to the client that connects meanwhile.
  template <class Ask>
  auto answering(const std::string& answer, Ask ask) {
    const std::jthread server{[&] { serve(answer); }};
    return ask(access(), ObjectName{"default", "mail"});
  }

 private:
  void serve(const std::string& answer) {
    const Descriptor client{accept(door_.get(), nullptr, nullptr)};
    const auto credentials = trust::Credentials::for_node(secrets_, NodeId{1}, {});
    trust::Tls tls{credentials, client.get(), trust::Tls::Side::server};
    for (;;) {
      const auto greeted = tls.do_handshake();
      if (!greeted) return;  // the client rejected the certificate
      if (greeted->need == trust::Tls::Need::none) break;
    }
    std::array<char, 4096> bytes{};
    const auto got = tls.read(bytes);  // the client sends its request in one piece
    request_.assign(bytes.data(), got ? got->bytes : 0);
    for (std::string_view rest = answer; !rest.empty();) {
      constexpr std::size_t piece = 1000;  // splits a long response into several TLS records
      const auto written = tls.write(rest.substr(0, piece));
      if (!written) return;  // the client closed the connection
      rest.remove_prefix(written->bytes);
    }
    tls.finish();
  }

  trust::Secrets secrets_ = *trust::Secrets::parse(trust::Secret::generate().text());
  std::string directory_ = testing::TempDir() + "ddg-account-XXXXXX";
  Descriptor door_{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::uint16_t port_ = 0;
  std::string request_;
};

}  // namespace duckduckgoose::kubernetes::test
