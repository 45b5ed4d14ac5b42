#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/process_exit.hpp"
#include "names/runner_protocol.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/supervisor/lease_source.hpp"

namespace duckduckgoose::runner {

/// The permit of a runner. The node of this machine gives it (NameLeaseSource), or a record in a
/// store of the user (StoreLeaseSource).
class RunnerLeaseSource : public supervise::LeaseSource {
 public:
  struct Listener {
    /// One of the answers below may have changed.
    std::function<void()> on_change;
    /// This runner can never get the permit, so it has to end.
    std::function<void(ProcessExit why)> on_end;
  };

  /// Begins to ask. `last_run`: the last run of this runner, if all that it had started is dead or
  /// about to be. Empty: none is known.
  virtual void start(std::string_view last_run) = 0;
  /// Gives the permit back for good, as soon as nothing runs any more.
  virtual void stop(ReleaseReason why) = 0;

  /// This machine has the permit. That stays true until its processes are dead.
  [[nodiscard]] virtual bool has_lease() const = 0;
  /// All is dead, but something may be left undone. So the turn lasts until its time is over.
  [[nodiscard]] virtual bool is_undone() const = 0;

  /// The others know that this runner has no turn, or it never had one.
  [[nodiscard]] virtual bool is_heard() const = 0;
  /// How long a runner that stops waits for that.
  [[nodiscard]] virtual Duration last_words_time() const = 0;
  /// If this process dies, its keeper sends this when all processes of the turn are dead. So
  /// another machine need not wait for the end of the time. Empty: there is nothing to say.
  [[nodiscard]] virtual keeper::Proof last_words() const = 0;

  /// Why nobody gives the permit now, in a sentence. Empty: somebody does.
  [[nodiscard]] virtual std::string trouble() const = 0;
  /// What this runner waits for if there is no trouble, in a sentence.
  [[nodiscard]] virtual std::string waits_for() const = 0;
  /// Passes on the state of the work on this machine, for the people who ask others.
  virtual void report(const names::Report& report) = 0;
  /// The variables of the command about this turn: "DUCK_TOKEN=7".
  [[nodiscard]] virtual std::vector<std::string> variables() const = 0;
};

}  // namespace duckduckgoose::runner
