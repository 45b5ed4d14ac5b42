#include "cli/client/parallel.hpp"

#include <algorithm>
#include <atomic>
#include <system_error>
#include <thread>

#include "membership/profile.hpp"
#include "os/open_files.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::cli {
namespace {

/// So many nodes are asked at the same time. Each takes a thread and a few files.
constexpr std::size_t nodes_max = 256;
constexpr std::size_t files_max = 16 * nodes_max;
/// src/net refuses more lookups of names at once.
constexpr std::size_t named_nodes_max = wire::addresses_max;

}  // namespace

void ask_at_once(const std::vector<std::string>& addresses,
                 const std::function<void(std::size_t)>& ask) {
  os::allow_open_files(files_max);
  std::atomic<std::size_t> next{0};
  const auto work = [&] {
    for (std::size_t i = next++; i < addresses.size(); i = next++) ask(i);
  };
  const bool have_names = std::ranges::any_of(addresses, membership::has_name);
  const std::size_t most = std::min(addresses.size(), have_names ? named_nodes_max : nodes_max);
  std::vector<std::jthread> threads;
  bool is_limited = false;  // The system gives no more threads, so those that run ask all nodes.
  while (!is_limited && threads.size() + 1 < most) {
    try {
      threads.emplace_back(work);
    } catch (const std::system_error&) {
      is_limited = true;
    }
  }
  work();
}

}  // namespace duckduckgoose::cli
