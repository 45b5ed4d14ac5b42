#pragma once

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "duckduckgoose.h"
#include "os/descriptor.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose {

/// A fake node. It grants a turn to every program that waits, and revokes it after `asks` renewal
/// requests. If `asks` is 0, it never renews a lease.
class FakeNode {
 public:
  explicit FakeNode(int asks, Duration lasts = std::chrono::seconds{2})
      : asks_{asks}, lasts_{lasts} {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    std::strcpy(at.sun_path, path_.c_str());
    if (bind(listener_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
        listen(listener_.get(), 8) != 0) {
      throw std::system_error{errno, std::generic_category(), path_};
    }
    thread_ = std::jthread{[this](const std::stop_token& stop) { run(stop); }};
  }
  ~FakeNode() {
    thread_.request_stop();
    thread_.join();
    std::filesystem::remove(path_);
  }
  FakeNode(const FakeNode&) = delete;
  FakeNode& operator=(const FakeNode&) = delete;

  [[nodiscard]] ddg_options options() const {
    ddg_options options{};
    options.where = path_.c_str();
    options.no_kill = 1;  // a sanitizer can pause this process for a long time
    return options;
  }

 private:
  struct Line {
    Descriptor end;
    std::string text;
  };

  void run(const std::stop_token& stop) {
    std::vector<Line> lines;
    while (!stop.stop_requested()) {
      std::vector<pollfd> ends{{listener_.get(), POLLIN, 0}};
      for (const Line& it : lines) ends.push_back({it.end.get(), POLLIN, 0});
      poll(ends.data(), ends.size(), 10);
      for (std::size_t i = lines.size(); i > 0; --i) {
        if (ends[i].revents != 0 && !read(lines[i - 1])) {
          lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(i) - 1);
        }
      }
      if (ends[0].revents != 0) {
        lines.push_back({Descriptor{accept(listener_.get(), nullptr, nullptr)}, {}});
      }
    }
  }

  bool read(Line& line) {
    std::array<char, 4096> bytes{};
    const ssize_t size = recv(line.end.get(), bytes.data(), bytes.size(), 0);
    if (size <= 0) return false;
    line.text.append(bytes.data(), static_cast<std::size_t>(size));
    for (std::size_t at = line.text.find('\n'); at != std::string::npos;
         at = line.text.find('\n')) {
      const std::string answer = answer_to(line.text.substr(0, at));
      line.text.erase(0, at + 1);
      send(line.end.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
    }
    return true;
  }

  std::string answer_to(const std::string& text) {
    const auto said = wire::decode_runner_message(text).value();
    const auto* const ask = std::get_if<names::RunnerRequest>(&said);
    if (ask == nullptr) return wire::encode_line(names::NodeHello{.id = NodeId{1}, .delays = true});
    if (asks_ == 0 && token_ > 1000) return {};
    names::RunnerResponse told{.number = ask->number,
                               .lasts = lasts_,
                               .promise = std::chrono::milliseconds{100},
                               .cluster_id = ClusterId{9},
                               .end = ask->is == names::ClaimState::runs && ++count_ % asks_ == 0};
    told.token = ask->is == names::ClaimState::runs ? ask->token : Token{++token_};
    return wire::encode_line(told) + (asks_ == 0 ? "" : wire::encode_line(names::RunnerWakeup{}));
  }

  int asks_;
  Duration lasts_;
  int count_ = 0;
  std::uint64_t token_ = 1000;
  std::string path_ = "/tmp/ddg-library-" + std::to_string(getpid()) + ".sock";
  Descriptor listener_{socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::jthread thread_;
};

}  // namespace duckduckgoose
