#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "log/settings.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/supervisor/job_settings.hpp"
#include "supervise/supervisor/lease_source.hpp"
#include "supervise/supervisor/restart_policy.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::supervise {

/// How the on-duck hook failed: "exit code 2". None: it has succeeded.
using HookFailure = std::optional<std::string>;
/// `killed_after`: as for os::why_hook_failed().
[[nodiscard]] HookFailure failure_of_hook(int exit_code,
                                          const std::optional<Duration>& killed_after = {});

/// The addresses of --vip: "10.0.0.5 and 10.0.0.6".
[[nodiscard]] std::string addresses_text(const os::Job& job);

/// The words of the log that are not the same for the command of the goose and for that of a name.
struct LogVocabulary {
  std::string self;         ///< This process: "this node".
  std::string owner;        ///< To whom the processes belong: "the goose".
  std::string begin;        ///< What this process waits for: "become the goose".
  std::string stays_away;   ///< "this node stays a duck"
  std::string nobody_else;  ///< "no other node can be the goose"
  std::string has_started;  ///< Why the last hook runs first: "its node starts".
  std::string
      was_late;  ///< Why it runs when nothing else has: "its node could not stay the goose".
  /// The last hook. If the command uses the library, that hook is ours, and the user knows of none.
  std::string last_hook = "the on-duck hook";
};

/// The command with its hooks, checks and addresses on this machine, from the first start to the
/// last hook. Decides what runs, in which order, and when another machine should try. The keeper
/// starts the programs, and keeper::KeeperCore ends them in time, also without being told
/// (docs/safety.md).
///
/// A value: it is told what has happened, and returns orders. From the first hook to the last, the
/// permit knows that something runs, and is not given back.
class Supervisor {
 public:
  /// The facts at the moment of a step.
  struct Moment {
    Instant now;
    std::optional<LeaseSource::WorkLease> lease{};  ///< None: this machine has no permit.
    Duration promise{};                             ///< LeaseSource::promise().
    bool is_guarded = false;                        ///< The keeper answers.
    bool is_unguarded = false;                      ///< There is a keeper, and it does not answer.
    bool was_killed = false;  ///< The KeeperFallback has killed all programs in time.
  };

  enum class Alarm : std::uint8_t {
    next,     ///< To begin, to start the next program, or to tell the keeper again.
    check,    ///< For the next check. While the on-goose hook runs: for its time limit.
    hold,     ///< No other machine could have the permit until now.
    end,      ///< The keeper must have killed all processes by now.
    hook,     ///< The on-duck hook runs again.
    standby,  ///< The command of --warm starts again.
  };
  static constexpr std::size_t alarms = 6;

  struct Look {};      ///< The permit or the keeper may have changed.
  struct Saves {};     ///< This process will wait for its disk, so the end of the lease counts now.
  struct StayDuck {};  ///< The process is about to stop, and does not get the permit any more.
  /// This process has started. Processes of an earlier run may still live.
  struct Starts {
    bool has_orphans = false;
  };
  struct OrphansReaped {};  ///< All processes that it has left behind are dead.
  /// The answer to Effects::ask.
  struct Asked {
    bool may_begin = false;
  };
  /// The keeper has got Effects::begin, Effects::take_addresses or Effects::start, or not.
  struct Told {
    bool ok = false;
    std::optional<keeper::ProgramKind> part{};  ///< That it is to start.
  };
  /// The addresses are on this machine. If not `ok`, it cannot have them.
  struct AddressesTaken {
    bool ok = false;
    bool are_set_by_others = false;  ///< Another program has set one of them here.
  };
  struct AddressesFree {};  ///< No other program has set one of them here any more.
  /// The answer to Effects::give_back.
  struct Answered {
    bool is_given = false;
    ReleaseReason reason{};
    std::string why;
  };
  /// The keeper does not answer, is dead, or comes late. So this process ends the work itself.
  struct TakeOver {
    ReleaseReason why{};
  };
  /// This process has killed all programs, and the addresses are closed.
  struct AllDead {
    bool keeper_is_dead = false;
  };
  /// This process has run the on-duck hook.
  struct HookOver {
    HookFailure failure;
    bool was_disturbed = false;  ///< Killed from outside, so its failure does not count.
    bool keeper_is_dead = false;
  };
  using Event = std::variant<Alarm, Look, Saves, StayDuck, Starts, OrphansReaped, Asked, Told,
                             AddressesTaken, AddressesFree, Answered, TakeOver, AllDead, HookOver,
                             keeper::WorkStopping, keeper::LastHookBegan, keeper::WorkUnkillable,
                             keeper::WorkEnded, keeper::ProgramExited>;

  /// A line of the log.
  struct Line {
    LogLevel level{};
    std::string event{};
    std::string message{};  ///< Empty: the trouble of this topic is over.
    std::string topic{};    ///< Not empty: the line may come again and again (Log::repeat).
    std::optional<int> exit_code{};
  };
  struct Ask {
    bool is_turn = false;     ///< The work is to begin, and not only the on-duck hook to run.
    bool needs_lease = true;  ///< The permit has to hear that something runs.
  };
  struct Begin {
    keeper::WorkBegan work;
    std::string why;
  };
  struct End {
    Instant limit;
    std::optional<ReleaseReason> why{};  ///< None: as Begin has said.
  };
  struct GiveBack {
    ReleaseReason reason{};
    std::string why{};  ///< Empty: also if no other machine can take it, and nobody answers.
  };
  struct Done {
    int exit_code = 0;
    ReleaseReason why{};
  };
  /// The orders for this process after a step. It carries them out in this order.
  struct Effects {
    std::array<std::optional<Instant>, alarms> wake_at{};  ///< Instant::max(): not any more.
    std::vector<Line> lines{};
    bool disarm = false;                   ///< The KeeperFallback must not kill any more.
    std::optional<Instant> kill_at{};      ///< When the KeeperFallback kills, if nobody else has.
    bool take_over = false;                ///< The KeeperFallback begins to kill now.
    std::optional<ReleaseReason> hook{};   ///< The KeeperFallback runs the on-duck hook.
    bool forget_keeper = false;            ///< The keeper is dead, and all that it has started.
    std::optional<Instant> aside_until{};  ///< This machine must not get the permit before that.
    std::optional<Ask> ask{};              ///< May it begin? Asked follows.
    std::optional<Begin> begin{};          ///< For the keeper. Told follows.
    std::optional<keeper::ProgramKind> halt{};   ///< Kills this program, because it takes too long.
    bool take_addresses = false;                 ///< For the keeper. Told follows.
    std::optional<keeper::ProgramKind> start{};  ///< For the keeper. Told follows.
    bool start_standby = false;                  ///< The same for the command of --warm.
    std::optional<bool> work_ended{};            ///< For the permit: nothing runs any more.
    std::optional<End> end{};                    ///< For the keeper: the work has to end.
    std::optional<GiveBack> give_back{};         ///< For the permit.
    bool has_changed = false;                    ///< One of the answers below is new.
    std::optional<Done> done{};  ///< The process is to stop, and to exit with this code.
    bool look = false;           ///< Look is due.
  };

  /// `job` outlives this object. None: nothing runs, and only an earlier run is waited for.
  Supervisor(const JobSettings* job, LogVocabulary words);

  [[nodiscard]] Effects step(const Moment& moment, const Event& event);

  /// This machine could not do the work, and leaves it to the others for a while.
  struct Aside {
    Instant until;
    std::string why;  ///< "its command fails again and again".
  };
  /// None: this machine does not stand aside, or not any more.
  [[nodiscard]] const Aside* aside(Instant now) const {
    return now < aside_.until ? &aside_ : nullptr;
  }
  /// This machine could not do the work, and kept the permit, because no other one could take it.
  /// None: that was not so lately.
  [[nodiscard]] const Aside* stayed_in_vain(Instant now) const {
    return now < in_vain_.until ? &in_vain_ : nullptr;
  }

  /// This machine may get the permit: no process of an earlier run lives, and the on-duck hook has
  /// undone what the goose had done here.
  [[nodiscard]] bool is_clean() const {
    return !has_orphans_ && !owes_hook_ && (!is_warm() || command_runs_);
  }
  /// The command runs all the time, and the hooks tell it when this machine has the permit.
  [[nodiscard]] bool is_warm() const { return job_ != nullptr && job_->job.warm; }
  /// How the on-duck hook failed last. None: it has not failed, or has succeeded since.
  [[nodiscard]] const HookFailure& hook_failure() const { return failure_; }
  /// The same, also if a warm command was stopped for it. This machine is clean then, but the hook
  /// may have had more to undo than the work of the command.
  [[nodiscard]] const HookFailure& any_hook_failure() const {
    return failure_ ? failure_ : warm_failure_;
  }

  /// The health command and the on-duck hook have not failed, or have succeeded since; what was
  /// killed is dead, and this machine has not given up the work. A machine that has no permit runs
  /// no checks, so a failed one counts there only for a while.
  [[nodiscard]] bool is_healthy(Instant now) const;

  /// A process that was started here is still alive, although it got SIGKILL
  /// keeper::kill_timeout ago.
  [[nodiscard]] bool is_unkillable() const { return is_unkillable_; }

  [[nodiscard]] bool has_addresses() const { return stage_ != Stage::idle && has_addresses_; }

  /// How often the command started, and how it ended.
  struct Commands {
    std::uint64_t starts = 0;
    wire::Tally exits{{"success", 0}, {"failure", 0}, {"stopped", 0}};
  };
  [[nodiscard]] const Commands& commands() const { return commands_; }

  /// The time from the start of a health check to that of the next one, if it has ended by then.
  static constexpr Duration check_every = std::chrono::seconds{2};
  static constexpr Duration tell_every = std::chrono::milliseconds{20};
  /// How long a machine stands aside when its command has failed.
  static constexpr Duration aside_time = std::chrono::minutes{1};
  /// The same for stayed_in_vain(). The machine may try for so long until it gives up again.
  static constexpr Duration in_vain_time = std::chrono::minutes{2};
  /// How long an on-duck hook that has failed waits until it runs again.
  static constexpr Duration hook_backoff_min = std::chrono::milliseconds{100};
  static constexpr Duration hook_backoff_max = std::chrono::seconds{30};

 private:
  enum class Stage : std::uint8_t { idle, due, asks, runs, ends };
  /// The process that ends the work, and how far that has come. The command must be dead before the
  /// lease ends. The on-duck hook, which runs when all else is dead, may take longer.
  enum class Ending : std::uint8_t {
    by_keeper,
    hook_by_keeper,
    by_node,            ///< The keeper is late.
    hook_by_node,       ///< As a child of this process.
    only_hook_by_node,  ///< As a child of this process, and the keeper has ended its part.
    done_by_node,       ///< The keeper has not ended its part yet, and can start nothing any more.
  };

  void on(const Look& look);
  void on(const Saves& /*saves*/) { follow_lease(); }
  void on(const StayDuck& stay);
  void on(const Starts& starts);
  void on(const OrphansReaped& ended);
  void on(Alarm alarm);
  void on(const Asked& asked);
  void on(const Told& told);
  void on(const AddressesTaken& taken);
  void on(const AddressesFree& free);
  void on(const Answered& answer);
  void on(const TakeOver& keeper);
  void on(const AllDead& all);
  void on(const HookOver& hook);
  void on(const keeper::WorkStopping& ends);
  void on(const keeper::LastHookBegan& began);
  void on(const keeper::WorkUnkillable& lives);
  void on(const keeper::WorkEnded& ended) { finish(ended.ok); }
  void on(const keeper::ProgramExited& part);

  // The work, from its first program to the last check.
  void ask_to_begin();
  void begin(bool is_told);
  void start_next();
  void start_standby();
  void standby_ended(int exit_code);
  void on_goose_starts();
  void command_starts();
  void start_checks();
  void check();
  void on_goose_ended(int exit_code);
  void command_ended(int exit_code);
  void check_ended(int exit_code);
  void give_up(ReleaseReason reason, const std::string& why);
  void tell_of_others(keeper::ProgramKind part);

  // Its end (supervisor_end.cpp).
  void follow_lease();
  void disarm();
  void watch_end();
  void end();
  void tell_end(const End& end);
  void finish(bool ok);
  void tell_of_end(bool ok);
  void leave(bool ok);
  void ended_alone(const HookFailure& failure, bool was_disturbed, bool keeper_is_dead);
  void tell_if_outlived(Instant dead);
  void try_last_hook();
  [[nodiscard]] bool ask_for_last_hook();
  void last_hook_cannot_begin();
  void last_hook_ended(const HookFailure& failure, bool was_disturbed);

  void update_aside();
  void remove_addresses();
  void note_unkillable(bool is_unkillable);
  [[nodiscard]] bool is_in_time();
  [[nodiscard]] std::string ending() const;
  [[nodiscard]] bool may_run() const;
  [[nodiscard]] Duration grace() const;
  [[nodiscard]] Duration kill_margin() const { return keeper::kill_margin(at_.promise); }
  [[nodiscard]] bool has_hook() const { return job_ != nullptr && !job_->job.on_duck.empty(); }
  /// The command has not ended yet, or its end is not known yet.
  [[nodiscard]] bool may_kill_command() const {
    return ending_ == Ending::by_keeper || ending_ == Ending::by_node;
  }
  [[nodiscard]] bool runs_hook_alone() const {
    return ending_ == Ending::hook_by_node || ending_ == Ending::only_hook_by_node;
  }

  void wake(Alarm alarm, Instant at) { out_.wake_at.at(std::size_t(alarm)) = at; }
  void rest(Alarm alarm) { wake(alarm, Instant::max()); }
  void again_after(Duration delay) { wake(Alarm::next, at_.now + delay); }
  void say(LogLevel level, std::string event, std::string message, std::string topic = {}) {
    out_.lines.push_back({level, std::move(event), std::move(message), std::move(topic)});
  }

  const JobSettings* job_;
  LogVocabulary words_;
  Moment at_;    ///< Of the present step.
  Effects out_;  ///< The orders of the present step so far.

  Stage stage_ = Stage::idle;
  Ending ending_ = Ending::by_keeper;
  ReleaseReason taken_over_{};        ///< Why this process ends the work itself.
  bool is_told_ = false;              ///< The permit was told that something runs.
  std::optional<Instant> too_short_;  ///< The end of a turn of which too little was left.
  Instant may_live_until_;            ///< The end of the present turn, or of the last one.
  std::optional<Instant> kill_at_;    ///< As the KeeperFallback was told last.
  End end_;                           ///< As the keeper was told last.
  int passes_to_wait_ = 0;            ///< Of the loop, before this process takes over.

  RestartPolicy restart_policy_;
  bool has_addresses_ = false;  ///< This machine has the addresses of --vip, or there are none.
  bool is_prepared_ = false;    ///< The on-goose hook has succeeded, or there is none.
  bool command_runs_ = false;
  bool has_begun_ = false;  ///< The command has started in this turn.
  Commands commands_;
  std::optional<int> done_;              ///< The exit code, if the process is to stop.
  std::optional<Instant> failed_check_;  ///< None: the last check has succeeded.
  Instant next_check_at_;
  bool check_runs_ = false;
  bool check_is_late_ = false;  ///< The last check still runs, and is killed.
  bool is_unkillable_ = false;

  bool has_orphans_ = false;
  bool owes_hook_ = false;        ///< The on-duck hook is due.
  bool has_begun_once_ = false;   ///< The work or the hook, since this process has started.
  bool is_hook_in_turn_ = false;  ///< It was asked for while this machine had the permit.
  HookFailure hook_failure_;      ///< Of the present run.
  HookFailure failure_;
  HookFailure warm_failure_;
  bool is_hook_disturbed_ = false;
  bool is_interrupted_ = false;  ///< The hook was stopped, so it may have undone nothing.
  Duration hook_backoff_ = hook_backoff_min;

  Aside aside_;
  Aside in_vain_;
  bool stays_duck_ = false;
  Instant told_aside_until_;  ///< What the permit was told last.
};

}  // namespace duckduckgoose::supervise
