#include "supervise/driver/vip_monitor.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/socket.h>

#include <atomic>
#include <utility>
#include <vector>

namespace duckduckgoose::supervise {

namespace {

/// The topic of these lines in the log.
const std::string topic = "address elsewhere";

/// Empty: the machines in its network reach the address.
std::string why_unreachable(const os::VirtualAddress& it) {
  const int usual = it.family == AF_INET ? 24 : 64;
  const int whole = it.family == AF_INET ? 32 : 128;
  switch (os::reach_of(it)) {
    case os::Reach::network:
      return {};
    case os::Reach::only_here:
      return fmt::format(
          "{0} leads to this machine only, so no other one reaches {1}: write the interface of the "
          "network, as in --vip {1}@eth0. If a router leads here, write {1}/{2}@{0}",
          it.interface, it.text, whole);
    case os::Reach::no_network:
      return fmt::format(
          "{0} has no other address and no route, so no machine in its network reaches {1}: write "
          "the prefix of that network, as in --vip {1}/{2}@{0}",
          it.interface, it.text, usual);
    case os::Reach::other_network:
      return fmt::format(
          "{0} is in another network than {1}, so other machines hardly reach that address: choose "
          "one of the network of {0}, or write the prefix of its own, as in --vip {1}/{2}@{0}",
          it.interface, it.text, usual);
  }
  std::unreachable();
}

}  // namespace

/// The answers of the kernel about the addresses of --vip.
struct VipMonitor::KernelReport {
  std::string set_by_others{};
  std::vector<std::string> unreachable{};
  std::atomic<bool> is_there = false;

  void ask(const std::vector<os::VirtualAddress>& addresses) {
    for (const os::VirtualAddress& it : addresses) {
      const auto free = os::check_that_none_else_has_set(it);
      if (!free && set_by_others.empty()) set_by_others = free.error();
      if (std::string why = why_unreachable(it); !why.empty())
        unreachable.push_back(std::move(why));
    }
    is_there = true;
  }
};

VipMonitor::VipMonitor(net::Loop& loop, Log& log, const JobSettings& job, Listener listener)
    : loop_{loop}, log_{log}, settings_{job}, listener_{std::move(listener)} {}

/// Another program may set an address of --vip on this machine at any time.
void VipMonitor::poll() {
  if (!answer_) {
    answer_ = std::make_shared<KernelReport>();
    const auto ask = [answer = answer_, addresses = settings_.job.addresses] {
      answer->ask(addresses);
    };
    if (!net::Loop::run_beside(ask)) ask();
  }
  const bool is_there = answer_->is_there;
  timer_ = loop_.timer_at(net::Loop::now() + (is_there ? poll_interval : kernel_answers_in),
                          [this] { poll(); });
  if (is_there) apply(*std::exchange(answer_, nullptr));
}

void VipMonitor::poll_now() {
  answer_.reset();  // it was asked before
  KernelReport answer;
  answer.ask(settings_.job.addresses);
  apply(answer);
}

void VipMonitor::taken() {
  answer_.reset();  // it was asked before
  elsewhere_.clear();
  is_reach_told_ = false;
  poll();
}

void VipMonitor::apply(const KernelReport& answer) {
  const std::string before = std::exchange(set_by_others_, answer.set_by_others);
  const bool is_here = listener_.has_addresses();
  unreachable_ = is_here && !answer.unreachable.empty() ? answer.unreachable.front() : "";
  if (is_here && !std::exchange(is_reach_told_, true)) {
    for (const std::string& why : answer.unreachable) log_.warn("address", why);
  }
  if (set_by_others_ == before) return;
  if (set_by_others_.empty()) {
    log_.info("address",
              "no other program has set " + settings_.addresses_text() + " here any more");
    listener_.on_free();
  } else {
    log_.warn("address", set_by_others_);
  }
  listener_.on_change();
}

/// If another machine has an address too, both answer there. So each client reaches one or the
/// other.
void VipMonitor::on_probe(const keeper::AddressProbed& asked) {
  if (!listener_.has_addresses()) return;
  const std::string before = std::exchange(elsewhere_, {});
  if (asked.other && asked.other->index < settings_.job.addresses.size()) {
    elsewhere_ = fmt::format(
        "another machine, with the hardware address {:02x}, has {} too, and some clients reach "
        "that one: remove the address there",
        fmt::join(asked.other->machine, ":"), settings_.job.addresses[asked.other->index].text);
    log_.repeat(LogLevel::warn, "address", topic, elsewhere_, net::Loop::now());
  } else if (!before.empty()) {
    log_.forget(topic);
    log_.info("address", "no other machine has " + settings_.addresses_text() + " any more");
  }
  if (elsewhere_ != before) listener_.on_change();
}

const std::string& VipMonitor::trouble() const {
  if (!set_by_others_.empty() || !listener_.has_addresses()) return set_by_others_;
  return elsewhere_.empty() ? unreachable_ : elsewhere_;
}

}  // namespace duckduckgoose::supervise
