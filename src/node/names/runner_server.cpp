#include "node/names/runner_server.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "membership/words.hpp"
#include "node/peers/keyring.hpp"
#include "wire/ids.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::node {

namespace {

/// The owner of the file of a name here may take the name on this machine.
constexpr std::string_view files_of_names = "/etc/duckduckgoose/names.d/";

/// The pauses between two looks at the processes of a dead runner.
constexpr Duration poll_min = std::chrono::milliseconds{5};
constexpr Duration poll_max = std::chrono::milliseconds{50};

/// What has to be known of a runner to find its processes when it has died.
os::RunMarker run_of(const net::LocalConnection& line, const names::RunnerHello& hello) {
  os::RunMarker run;
  run.run_id = wire::hex_text(hello.run);
  // The mark of our own runners has half as many bytes.
  const std::string half = wire::hex_text(0);
  if (run.run_id.ends_with(half)) run.run_id.resize(half.size());
  run.teller = line.user();
  const bool is_seen = run.teller && line.process() != 0;
  const auto runner = is_seen ? os::find_process(line.process()) : std::nullopt;
  if (!runner) return run;
  run.node = *runner;
  run.keeper.started = runner->started;
  // The parent of any other program may be a shell, which goes on for ever.
  const std::string name = os::contents_of("/proc/" + std::to_string(runner->id) + "/comm");
  const auto parent = os::find_process(runner->parent);
  if (name == std::string{names::runner_process} + "\n" && parent) run.keeper = *parent;
  return run;
}

bool is_dead(const os::Process& process) {
  return !os::is_still(process) || !os::is_alive(process.id);
}

}  // namespace

RunnerServer::RunnerServer(const Context& context, NodeId me, Listener listener)
    : context_{context}, me_{me}, listener_{std::move(listener)} {
  listen();
}

/// Listens at the first path that can be made. The folders of the others may come later: at the
/// next login, for example.
void RunnerServer::listen() {
  std::string why;
  const auto paths = net::local_paths(context_.server.port(), context_.directory.path());
  for (const std::string& path : paths) {
    if (path == path_) break;
    auto server = net::LocalServer::listen(context_.loop, path,
                                           [this](auto line) { accept(std::move(line)); });
    if (server) {
      server_ = std::move(*server);
      path_ = path;
      context_.log.debug("names", "listens for runners at " + path);
      break;
    }
    why = server.error();
  }
  if (path_.empty()) {
    context_.log.repeat(LogLevel::warn, "names", "runners",
                        "no command of this machine can get a name: " + why);
  }
  if (path_ == paths.front()) return;
  better_ = context_.loop.timer_at(net::Loop::now() + net::LocalServer::poll_interval,
                                   [this] { listen(); });
}

void RunnerServer::accept(std::unique_ptr<net::LocalConnection> line) {
  if (!line) {
    context_.log.repeat(LogLevel::info, "names", "socket",
                        path_ + " has gone, so this node listens for runners anew");
    server_.reset();
    path_.clear();
    return listen();
  }
  const auto is_stranger = [](const auto& it) { return !it.second.is_runner; };
  if (static_cast<std::size_t>(std::ranges::count_if(connections_, is_stranger)) >= strangers_max) {
    connections_.erase(std::ranges::find_if(connections_, is_stranger));
  }
  const names::RunnerId id{++last_};
  Connection& kept = connections_[id];
  kept.line = std::move(line);
  kept.timer = context_.loop.timer_at(net::Loop::now() + hello_time, [this, id] { end(id); });
  kept.line->listen({.on_line = [this, id](std::string_view text) { read(id, text); },
                     .on_end = [this, id] { end(id); }});
}

void RunnerServer::read(names::RunnerId from, std::string_view text) {
  const auto said = wire::decode_runner_message(text);
  const bool is_runner = connections_.at(from).is_runner;
  const auto* const hello = said ? std::get_if<names::RunnerHello>(&*said) : nullptr;
  const auto* const ask = said ? std::get_if<names::RunnerRequest>(&*said) : nullptr;
  const auto* const report = said ? std::get_if<names::Report>(&*said) : nullptr;
  const bool needs_hello = ask != nullptr || report != nullptr;
  const bool is_out_of_place = (hello != nullptr && is_runner) || (needs_hello && !is_runner);
  if (!said || is_out_of_place) {
    const std::string why = said ? "its first line must be a hello" : said.error().reason;
    context_.log.repeat(LogLevel::warn, "names", "runner",
                        "a runner said something wrong, so its line was cut: " + why);
    if (!is_runner) say_hello(from, why);
    return end(from);
  }
  if (hello != nullptr) return greet(from, *hello);
  if (ask != nullptr) {
    connections_.at(from).is_clean = ask->is == names::ClaimState::waits;
    listener_.on_ask(from, *ask);
  }
  if (report != nullptr) connections_.at(from).report = *report;
}

names::Report RunnerServer::report_of(names::RunnerId runner) const {
  const auto line = connections_.find(runner);
  return line == connections_.end() ? names::Report{} : line->second.report;
}

/// Both sides say hello even if they cannot go on. So the runner can tell people why.
void RunnerServer::greet(names::RunnerId who, const names::RunnerHello& hello) {
  Connection& line = connections_.at(who);
  const bool has_common = hello.versions.min <= versions.max && versions.min <= hello.versions.max;
  auto refused = why_not(*line.line, hello.name);
  if (!refused && runners_ >= runners_max) refused = "this node has too many runners already";
  if (!refused && has_common) {
    line.name = hello.name;
    line.run = run_of(*line.line, hello);
    line.has_hook = hello.hook;
    if (hello.alone && line.run.node.id != 0) line.process = os::descriptor_of(line.run.node.id);
    // The keeper of a dead runner speaks for it, when all its processes are dead.
    // Anybody can read its mark, so only those who may have its name can do that.
    const auto dead = std::ranges::find_if(connections_, [&line](const auto& it) {
      const Connection& other = it.second;
      return !other.line && other.name == line.name && other.run.run_id == line.run.run_id;
    });
    if (dead != connections_.end()) forget(dead->first);
    refused = listener_.on_come(who, hello);
  }
  const bool is_taken = !refused && has_common;
  line.is_runner = is_taken;
  if (is_taken) ++runners_;
  line.timer.cancel();
  say_hello(who, refused);
  if (refused) {
    // It is one topic for all names, because any user of the machine may invent names.
    context_.log.repeat(LogLevel::warn, "names", "refused runner",
                        "refused a runner for " + hello.name + ": " + *refused);
  }
  if (!is_taken) end(who);
}

void RunnerServer::say_hello(names::RunnerId to, const std::optional<std::string>& refused) {
  write(to, wire::encode_line(names::NodeHello{.versions = versions,
                                               .version = std::string{program_version},
                                               .cluster = cluster_,
                                               .id = me_,
                                               .refused = refused}));
}

/// Without a secret everybody who reaches this node may do everything. Otherwise the kernel says
/// who calls.
std::optional<std::string> RunnerServer::why_not(const net::LocalConnection& line,
                                                 const std::string& name) const {
  const bool is_open = context_.keyring.may({}, false, trust::Action::peer);
  const auto user = line.user();
  constexpr std::uint32_t root = 0;
  if (is_open || user == root || user == geteuid()) return std::nullopt;
  const std::string file = std::string{files_of_names} + name;
  // Two users without an id here may be different ones.
  if (user && user == net::owner_of(file)) return std::nullopt;
  if (!user) {
    return "it cannot see which user this is. Only root may have " + name +
           " on this machine, and the owner of " + file +
           " if the service of the node has PrivateUsers=no (`systemctl edit duckduckgoose`)";
  }
  return "user " + std::to_string(*user) + " may not have the name " + name +
         " on this machine. Only root may, the user of the node, and the owner of " + file;
}

void RunnerServer::write(names::RunnerId to, const std::string& text) {
  const auto line = connections_.find(to);
  if (line != connections_.end() && line->second.line) line->second.line->send(text);
}

void RunnerServer::send(names::RunnerId to, const names::RunnerResponse& told) {
  if (const auto line = connections_.find(to); line != connections_.end())
    line->second.token = told.token;
  write(to, wire::encode_line(told));
}

void RunnerServer::send(names::RunnerId to, const names::RunnerWakeup& call) {
  write(to, wire::encode_line(call));
}

void RunnerServer::tell(names::RunnerId to, const names::RunnerResponse& told) {
  write(to, wire::encode_line(told));
}

std::string RunnerServer::name_of(names::RunnerId runner) const {
  const auto line = connections_.find(runner);
  return line == connections_.end() ? "" : line->second.name;
}

void RunnerServer::end(names::RunnerId which) {
  const auto found = connections_.find(which);
  if (found == connections_.end()) return;
  Connection& line = found->second;
  // Its line ends a moment before its process. If the process goes on, it comes back.
  const bool is_alone = line.token && line.process.is_open();
  const bool has_died = line.token && !is_alone && line.run.node.id != 0 && is_dead(line.run.node);
  if (!has_died && !is_alone && !(line.token && line.has_hook)) return forget(which);
  line.line.reset();
  line.ended = net::Loop::now();
  if (has_died) line.rest.emplace(line.run);
  if (is_alone) return poll_process(which, poll_min);
  poll_remaining(which, poll_min);
}

/// The on-duck hook of a dead runner still has to run. Its keeper does that, or else the next
/// runner before it waits for the name.
bool RunnerServer::owes_hook(const Connection& dead) const {
  const Duration since = net::Loop::now() - dead.ended;
  const auto next = std::ranges::find_if(connections_, [&dead](const auto& it) {
    return it.second.line && it.second.is_runner && it.second.name == dead.name;
  });
  if (!dead.has_hook || next == connections_.end()) return dead.has_hook && since < return_time;
  return !next->second.is_clean && next->second.report.trouble.empty() && since < hook_time;
}

/// Goes on until all processes of a dead runner are dead, and its on-duck hook has run.
void RunnerServer::poll_remaining(names::RunnerId which, Duration delay) {
  Connection& line = connections_.at(which);
  const std::string killed = "the runner of " + line.name + " was killed, and what it left behind ";
  if (const auto dead = line.rest ? line.rest->killed() : std::nullopt) {
    if (!dead->empty()) {
      context_.log.warn("names", killed + "is dead now: " + membership::joined(*dead));
    }
    line.rest.reset();
  }
  if (!line.rest && !owes_hook(line)) return forget(which);
  const std::vector<std::string> found =
      line.rest ? line.rest->found() : std::vector<std::string>{};
  if (!found.empty() && delay == poll_max) {
    const std::string before =
        std::exchange(line.report.trouble, killed + "still runs: " + membership::joined(found));
    if (line.report.trouble != before) {
      context_.log.repeat(LogLevel::warn, "names", "left by " + line.name, line.report.trouble);
    }
  }
  line.timer = context_.loop.timer_at(net::Loop::now() + delay, [this, which, delay] {
    poll_remaining(which, std::min(2 * delay, poll_max));
  });
  listener_.on_ask(which, {.is = names::ClaimState::runs, .token = line.token});
}

/// The name is free as soon as the process has ended, or else when its time is over.
void RunnerServer::poll_process(names::RunnerId which, Duration delay) {
  Connection& line = connections_.at(which);
  const Instant now = net::Loop::now();
  const bool has_ended = os::has_ended(line.process);
  if (has_ended) listener_.on_ask(which, {.is = names::ClaimState::over, .token = line.token});
  if (has_ended || now >= line.ended + names::grant_of(names::promise_max_with_names)) {
    return forget(which);
  }
  line.timer = context_.loop.timer_at(
      now + delay, [this, which, delay] { poll_process(which, std::min(2 * delay, poll_max)); });
}

void RunnerServer::forget(names::RunnerId which) {
  const auto line = connections_.extract(which);
  if (!line || !line.mapped().is_runner) return;
  --runners_;
  listener_.on_leave(which);
}

}  // namespace duckduckgoose::node
