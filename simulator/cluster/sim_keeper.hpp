#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fake/world.hpp"
#include "net/local.hpp"
#include "net/loop.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper/keeper.hpp"

namespace duckduckgoose::sim {

/// The keeper of a node or runner on a fake machine. It runs the production code in its own
/// process, which can be killed and frozen.
class SimKeeper final : public keeper::Host {
 public:
  struct Listener {
    std::function<void()> kill_node;
    std::function<void(const std::string&)> log_error;
    std::function<void()> on_release;  ///< The voters are about to be told that the node is dead.
    std::function<void()> on_end;      ///< The process is about to exit on its own.
    /// How long the keeper waits for a CPU before its next wake-up.
    std::function<Duration()> delay;
  };
  /// Starts a process on that machine.
  SimKeeper(fake::World& world, fake::MachineIndex machine, Listener listener);
  /// Kills the keeper's process as SIGKILL does, if it is still alive.
  ~SimKeeper() override;
  SimKeeper(const SimKeeper&) = delete;
  SimKeeper& operator=(const SimKeeper&) = delete;

  /// Called when the node's process has started.
  void watch(fake::ProcessId node, std::optional<os::Workload> workload);
  void node_ended(int exit_code, std::optional<int> signal);
  void take_signal(int number);

  [[nodiscard]] fake::ProcessId process() const { return process_; }
  [[nodiscard]] bool is_waiting_for_cpu() const { return is_woken_ && !world_.is_frozen(process_); }
  [[nodiscard]] const os::SharedLiveness& shared() const { return shared_; }
  /// The node's descriptor for its channel to the keeper, which is a key in World::lines.
  [[nodiscard]] int line() const { return static_cast<int>(process_); }

  /// The value of runner::StoreSettings::mailbox in the simulator.
  static constexpr const char* mailbox = "mailbox";
  /// True if the keeper has connected to the mailbox.
  [[nodiscard]] bool has_mail() const { return has_mail_; }

  // For keeper::Keeper.
  [[nodiscard]] Instant now() const override;
  [[nodiscard]] pid_t id() const override { return static_cast<pid_t>(process_); }
  [[nodiscard]] std::optional<int> next_signal() override;
  [[nodiscard]] std::optional<std::string_view> next_message() override;
  [[nodiscard]] std::optional<ChildExit> reap_child() override;
  [[nodiscard]] os::Liveness& liveness() override { return *shared_; }
  void notify(const keeper::FromKeeper& message) override;
  void kill_node() override { listener_.kill_node(); }
  void log_error(const std::string& message) override { listener_.log_error(message); }
  std::size_t set_proof(keeper::Proof proof) override;
  void start_release() override;
  [[nodiscard]] Progress resume_release() override { return std::exchange(told_, {}); }
  void wake_at(std::optional<Instant> at) override;

 private:
  /// A voter that is being notified of the death.
  struct Voter {
    std::size_t open = 0;  ///< How many of the voter's addresses might still respond.
    bool is_settled = false;
  };
  void wake();
  void run_once();
  void ask(std::size_t voter, const std::string& place);
  void ask_here(std::size_t voter, const std::string& path);
  void hear(std::size_t voter, bool is_taken);

  fake::World& world_;
  fake::MachineIndex machine_;
  Listener listener_;
  std::unique_ptr<net::Loop> loop_;
  fake::ProcessId process_;
  std::optional<keeper::Keeper> keeper_;
  os::SharedLiveness shared_ = std::make_shared<os::Liveness>();
  std::deque<int> signals_;
  std::deque<std::string> messages_;
  std::string message_;  ///< The message that is being read.
  std::optional<ChildExit> node_death_;
  keeper::Proof proof_;
  std::vector<Voter> voters_;
  /// The connections to the local node.
  std::vector<std::unique_ptr<net::LocalConnection>> lines_;
  Progress told_;
  net::TimerId timer_;
  bool has_mail_ = false;
  bool is_woken_ = false;  ///< The keeper has been woken and is waiting for a CPU.
};

}  // namespace duckduckgoose::sim
