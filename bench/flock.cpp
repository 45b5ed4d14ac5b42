#include <sys/socket.h>

#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "net/loop.hpp"
#include "node/node.hpp"
#include "os/open_files.hpp"

/// Runs many ducks in one process, for bench/ducks. Each is a complete node with its own port,
/// state file and connections. They share one event loop and have no keepers.
///
///     duckduckgoose-flock COUNT FOLDER JOIN LINKS
///
/// DUCK_SECRET_FILE is the path of the cluster's shared secret.
///
/// The program watches the ducks' logs and prints these lines:
///
///     whole NANOSECONDS                whenever all have LINKS links and see one goose again
///     goose TOKEN FIRST LAST           when the first and the last duck learned of a new goose
///
/// Times are from CLOCK_MONOTONIC. SIGUSR1 cuts all links simultaneously.
namespace {

namespace net = duckduckgoose::net;
namespace node = duckduckgoose::node;

std::int64_t now_ns() { return std::chrono::steady_clock::now().time_since_epoch().count(); }

std::uint64_t number_in(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// The address that follows `prefix` in a log line. None: the line does not contain the prefix.
std::optional<std::string> address_after(std::string_view line, std::string_view prefix) {
  const auto at = line.find(prefix);
  if (at == std::string_view::npos) return std::nullopt;
  line.remove_prefix(at + prefix.size());
  line = line.substr(0, line.find_first_of(" ,\""));
  if (line.ends_with(':')) line.remove_suffix(1);
  return std::string{line};
}

class Flock {
 public:
  Flock(net::Loop& loop, std::size_t count, node::Settings settings, std::size_t links)
      : loop_{loop}, count_{count}, settings_{std::move(settings)}, links_{links} {
    start_next();
  }

 private:
  struct Duck {
    std::optional<node::Node> node;
    std::uint64_t token = 0;  ///< The token of the goose that it sees, or 0 if there is none.
    /// The addresses that it is connected to. A count would drift, because the log suppresses
    /// lines while a link is flapping.
    std::set<std::string> links;
  };

  /// Starts one duck per loop iteration, so that the running ducks can make progress in between.
  void start_next() {
    if (ducks_.size() == count_) return;
    Duck& duck = ducks_.emplace_back();
    node::Settings settings = settings_;
    settings.data += "/" + std::to_string(ducks_.size());
    settings.log.sink = [this, &duck](std::string_view line) { hear(duck, line); };
    auto started = node::Node::start(loop_, settings);
    if (!started) return give_up(started.error());
    duck.node.emplace(std::move(*started));
    duck.node->on_end([this](const duckduckgoose::ProcessExit& why) { give_up(why); });
    loop_.post([this] { start_next(); });
  }

  void give_up(const duckduckgoose::ProcessExit& why) {
    std::fprintf(stderr, "a duck has ended: %s\n", why.message.c_str());
    loop_.stop();
  }

  void hear(Duck& duck, std::string_view line) {
    constexpr std::string_view token = " token=";
    if (line.contains(" event=goose ")) {
      const auto at = line.rfind(token);
      if (at != std::string_view::npos) know(duck, number_in(line.substr(at + token.size())));
    } else if (line.contains(" event=no_goose ")) {
      know(duck, 0);
    } else if (line.contains(" event=link ")) {
      const bool was_linked = duck.links.size() >= links_;
      if (const auto up = address_after(line, "\"connected to ")) duck.links.insert(*up);
      if (const auto down = address_after(line, "\"disconnected from ")) duck.links.erase(*down);
      const bool is_linked = duck.links.size() >= links_;
      if (is_linked && !was_linked) ++linked_;
      if (was_linked && !is_linked) --linked_;
    }
    look();
  }

  void know(Duck& duck, std::uint64_t token) {
    if (duck.token == token) return;
    if (duck.token != 0 && duck.token == newest_) --knowing_;
    duck.token = token;
    if (token > newest_) {
      newest_ = token;
      knowing_ = 0;
      first_ns_ = now_ns();
    }
    if (token != newest_ || ++knowing_ < count_) return;
    std::printf("goose %ju %jd %jd\n", static_cast<std::uintmax_t>(token),
                static_cast<std::intmax_t>(first_ns_), static_cast<std::intmax_t>(now_ns()));
    std::fflush(stdout);
  }

  void look() {
    const bool was_whole = is_whole_;
    is_whole_ = knowing_ == count_ && linked_ == count_;
    if (was_whole || !is_whole_) return;
    std::printf("whole %jd\n", static_cast<std::intmax_t>(now_ns()));
    std::fflush(stdout);
  }

  net::Loop& loop_;
  std::size_t count_;
  node::Settings settings_;
  std::size_t links_;
  std::deque<Duck> ducks_;
  std::uint64_t newest_ = 0;  ///< The token of the newest goose that any duck has heard of.
  std::size_t knowing_ = 0;   ///< How many ducks have heard of that goose.
  std::int64_t first_ns_ = 0;
  std::size_t linked_ = 0;
  bool is_whole_ = false;
};

/// A signal handler that shuts down all connections. SHUT_WR does not stop a listening socket, and
/// has no effect on files.
void cut_links(int /*signal*/) {
  constexpr int files_max = 1 << 16;
  const int error_before = errno;
  for (int file = 0; file < files_max; ++file) shutdown(file, SHUT_WR);
  errno = error_before;
}

}  // namespace

int main(int argc, char** argv) {
  constexpr int words = 5;
  constexpr std::size_t files_of_a_duck = 16;
  if (argc != words) {
    std::fputs("usage: duckduckgoose-flock COUNT FOLDER JOIN LINKS\n", stderr);
    return 2;
  }
  const auto count = static_cast<std::size_t>(number_in(argv[1]));
  duckduckgoose::os::raise_open_files_max(files_of_a_duck * (count + files_of_a_duck));
  node::Settings settings;
  settings.port = 0;
  settings.data = argv[2];
  settings.join = {argv[3]};
  if (const char* secret = std::getenv("DUCK_SECRET_FILE")) settings.secret_file = secret;
  net::Loop loop;
  loop.on_signal([&loop](int) { loop.stop(); });
  std::signal(SIGUSR1, cut_links);
  const Flock flock{loop, count, settings, static_cast<std::size_t>(number_in(argv[4]))};
  loop.run();
  return 0;
}
