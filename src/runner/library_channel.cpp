#include "runner/library_channel.hpp"

#include <unistd.h>

#include <charconv>
#include <cstdint>
#include <utility>

#include "datadir/version.hpp"
#include "wire/input.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::runner {

int run_hook(const std::string& path, const std::string& what) {
  net::Loop loop;
  int exit_code = 1;
  const auto connection = net::LocalConnection::connect(
      loop, path, {.on_line = [&](auto) { exit_code = 0; }, .on_end = [&] { loop.stop(); }});
  if (connection && connection->send(what + "\n")) loop.run();
  return exit_code;
}

std::string LibraryChannel::listen() {
  auto server = net::LocalServer::listen(loop_, path_, [this](auto connection) {
    if (!connection) return static_cast<void>(listen());  // the socket was deleted
    constexpr std::size_t connections_max = 16;
    if (connection->peer_uid() != geteuid() || connections_.size() == connections_max) return;
    net::LocalConnection* const it = connections_.emplace_back(std::move(connection)).get();
    it->listen({.on_line = [this, it](std::string_view text) { on_line(it, text); },
                .on_end = [this, it] { drop(it); }});
  });
  if (!server) return server.error();
  server_ = *std::move(server);
  return {};
}

void LibraryChannel::reset() {
  may_work_ = false;
  if (program_ != nullptr) drop(program_);
  turn_token_.reset();
}

/// If a program dies during its turn, its children might keep running, so no other program can
/// replace it until the whole command has exited.
void LibraryChannel::on_line(net::LocalConnection* from, std::string_view text) {
  if (!text.starts_with('{')) return on_hook(from, text);
  const auto message = wire::decode_runner_message(text);
  if (!message) return drop(from);
  if (const auto* const request = std::get_if<names::RunnerRequest>(&*message);
      request && from == program_)
    on_request(*request);
  const auto* const joins = std::get_if<names::RunnerHello>(&*message);
  if (joins == nullptr) return;
  names::NodeHello hello{.version = std::string{datadir::program_version}};
  if (joins->name != name_) {
    hello.refused =
        "this program joined service " + joins->name + ", but its runner is for service " + name_;
  } else if (program_ != nullptr || may_work_) {
    hello.refused = "another process started by this command has already called ddg_join()";
  }
  from->send(wire::encode_line(hello));
  if (hello.refused) return;
  program_ = from;
  wants_delay_ = joins->delay > Duration{0};
  if (must_stop_) finish_hook(true);
}

/// The program accepts only the response to its latest request. Once it has reported that it has no
/// turn, it therefore cannot start one because of an earlier response.
void LibraryChannel::on_request(const names::RunnerRequest& request) {
  const bool works =
      request.is == names::ClaimState::runs || request.is == names::ClaimState::leaves;
  const bool has_ended = !works && turn_token_ && request.token == turn_token_;
  const bool may_begin = request.is == names::ClaimState::waits && !must_stop_ && !has_ended;
  const auto lease = lease_source_.lease();
  const Duration left = lease ? lease->until - net::Loop::now() : Duration{0};
  names::RunnerResponse response{.number = request.number};
  may_work_ = works;
  if (turn_token_ && left > Duration{0} && (works || may_begin)) {
    may_work_ = true;
    response.token = turn_token_;
    response.lasts = left;
    response.promise = lease_source_.promise();
    response.cluster_id = ClusterId{turn_token_->value};  // so no token is rejected as too low
    response.end = must_stop_;
  } else {
    response.why = why_no_turn();
  }
  response.goose = lease_source_.holder();
  program_->send(wire::encode_line(response));
  // The program's next request shows whether it has started.
  if (may_work_ && !works) program_->send(wire::encode_line(names::RunnerWakeup{}));
  if (!must_stop_ && has_ended) lease_source_.give_back(ReleaseReason::command_ended, {});
  if (must_stop_ ? !may_work_ : works || has_ended) return finish_hook(true);
  if (request.is == names::ClaimState::over) finish_hook(false);
}

/// A store's error can be of any length, but the response must fit on one line.
std::string LibraryChannel::why_no_turn() const {
  constexpr std::size_t bytes_max = 512;
  if (const std::string trouble = lease_source_.trouble(); !trouble.empty())
    return wire::truncated(trouble, bytes_max);
  const std::string holder = lease_source_.holder();
  return holder.empty() ? lease_source_.waiting_text() : name_ + " is on " + holder;
}

void LibraryChannel::on_hook(net::LocalConnection* from, std::string_view text) {
  const bool ends = text.starts_with("end");
  const std::string_view digits = text.substr(text.find(' ') + 1);
  std::uint64_t token = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), token);
  if (!ends && token == 0) return drop(from);
  hook_ = from;
  must_stop_ = ends;
  if (!must_stop_) turn_token_ = Token{token};
  if (program_ == nullptr) return respond_without_program();
  program_->send(wire::encode_line(names::RunnerWakeup{}));
}

/// Handles a hook while no program is connected. At startup, this machine must not request the name
/// before the first program has joined. During a turn, a missing program can mean that the command
/// has died.
void LibraryChannel::respond_without_program() {
  if (hook_ == nullptr) return;
  if (!must_stop_ || may_work_ || lease_source_.has_lease())
    return finish_hook(must_stop_ && !may_work_);
  constexpr Duration joining_time = std::chrono::seconds{5};
  timer_ = loop_.timer_at(net::Loop::now() + joining_time, [this] { finish_hook(false); });
}

void LibraryChannel::finish_hook(bool ok) {
  if (hook_ == nullptr) return;
  if (ok) hook_->send("done\n");
  if (ok && must_stop_) turn_token_.reset();
  drop(hook_);
}

void LibraryChannel::drop(net::LocalConnection* connection) {
  if (connection == hook_) hook_ = nullptr;
  if (hook_ == nullptr) timer_.cancel();
  if (connection == program_) {
    program_ = nullptr;
    if (may_work_) lease_source_.give_back(ReleaseReason::command_failed, {});
    respond_without_program();
  }
  connections_.remove_if([connection](const auto& it) { return it.get() == connection; });
}

}  // namespace duckduckgoose::runner
