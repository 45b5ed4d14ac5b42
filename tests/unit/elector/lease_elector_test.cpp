#include "elector/lease_elector.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "raft/lease.hpp"

namespace duckduckgoose::elector {
namespace {

using namespace std::chrono_literals;

constexpr Duration ttl = 60s;
constexpr Token clock_now{1000};

Instant at(Duration time) { return Instant{} + 1h + time; }

/// A store that applies each write immediately, and the machines that use it.
class Room : public testing::Test {
 protected:
  static LeaseElector start(const std::string& own_name, const std::string& previous_name = "") {
    return LeaseElector{{.own_name = own_name, .previous_name = previous_name, .ttl = ttl}};
  }
  void put(LeaseRecord record) {
    record.nonce = ++nonce_;
    store_ = {.version = std::to_string(nonce_), .record = std::move(record)};
  }
  std::optional<LeaseRecord> writes(LeaseElector& claim, Duration now) {
    const auto swap = claim.take_write(at(now), clock_now, ++nonce_);
    if (!swap) return std::nullopt;
    EXPECT_EQ(swap->version, store_.version)
        << "expected the write to replace the store's current version of the lease record";
    store_ = {.version = std::to_string(nonce_), .record = swap->record};
    return swap->record;
  }
  /// The record that was written, or a placeholder that differs from all real records if there was
  /// no write.
  static LeaseRecord in(const std::optional<LeaseRecord>& written) {
    return written.value_or(
        LeaseRecord{.holder = "-", .ttl = -1s, .handover_to = "-", .successor = "-"});
  }
  /// One read, and a write if one is due.
  std::optional<LeaseRecord> acts(LeaseElector& claim, Duration now) {
    claim.on_read(at(now), store_);
    return writes(claim, now);
  }
  /// Reads and writes until there is nothing more to write.
  void settles(LeaseElector& claim, Duration now) {
    for (int i = 0; i < 9 && acts(claim, now); ++i) continue;
  }
  /// Stores a free record, which a.1 acquires at 0 s.
  void let_a_acquire_the_lease() {
    put({});
    settles(a_, 0s);
  }

  LeaseElector a_ = start("a.1");
  LeaseElector b_ = start("b.1");
  ReadResult store_;
  std::uint64_t nonce_ = 0;
};

struct Taking {
  LeaseRecord record;
  Duration seen_for;
  bool may;
  const char* why;
};

TEST_F(Room, lease_is_acquired_only_if_no_other_command_can_be_running) {
  const LeaseRecord held{.holder = "b.1", .token = Token{7}, .ttl = 60s};
  const std::vector<Taking> cases{
      {{.token = Token{7}}, 0s, true, "the lease is free"},
      {held, 0s, false, "the command of b.1 might be running"},
      {held, 60s - 1us, false, "the lease of b.1 has 1 us left"},
      {held, 60s, true, "b.1 has not renewed it for 60 s"},
      {{.holder = "b.1", .token = Token{7}, .ttl = 90s}, 60s, false, "its TTL is 90 s"},
      {{.holder = "b.1", .token = Token{7}, .ttl = 5s}, 5s, true, "its TTL is only 5 s"},
      {{.token = Token{7}, .ttl = 60s}, 59s, false, "an earlier holder might still be running"},
      {{.token = Token{7}, .ttl = 5s, .successor = "b.1"}, 4s, false, "it is reserved for b.1"},
      {{.token = Token{7}, .ttl = 5s, .successor = "b.1"}, 5s, true, "its reservation has expired"},
      {{.token = Token{7}, .ttl = 5s, .successor = "a.2"}, 0s, true, "a.2 is the successor"},
      {{.holder = "b.1", .token = Token{7}, .ttl = 60s, .successor = "a.2"},
       0s,
       false,
       "b.1 has not released it yet"},
      {{.holder = "a.2", .token = Token{7}, .ttl = 60s}, 0s, true, "a.2 itself is the holder"},
      {{.holder = "a.1", .token = Token{7}, .ttl = 60s}, 0s, true, "a.1 is known to be dead"},
      {{.holder = "a.0", .token = Token{7}, .ttl = 60s}, 0s, false, "a.0 might still be alive"},
  };
  for (const Taking& it : cases) {
    LeaseElector claim = start("a.2", "a.1");
    put(it.record);
    claim.on_read(at(0s), store_);
    claim.on_read(at(it.seen_for), store_);
    const auto record = writes(claim, it.seen_for);
    EXPECT_EQ(record && record->holder == "a.2", it.may)
        << "expected a.2 " << (it.may ? "to" : "not to") << " acquire the lease, because " << it.why
        << "; record: " << to_text(it.record);
    EXPECT_FALSE(claim.until()) << "expected no lease yet, because only a read can confirm a write";
  }
}

TEST_F(Room, lease_is_not_acquired_while_its_holder_keeps_renewing) {
  put({});
  for (Duration now = 0s; now < 3 * ttl; now += 30s) {
    settles(a_, now);
    EXPECT_FALSE(acts(b_, now));
  }
}

TEST_F(Room, lease_is_not_acquired_by_a_machine_that_does_not_want_it) {
  put({});
  a_.set_wants_lease(false);
  EXPECT_FALSE(acts(a_, 0s));
  a_.set_wants_lease(true);
  EXPECT_TRUE(acts(a_, 0s));
}

// Rule E2.
TEST_F(Room, lease_is_measured_from_when_the_write_was_sent) {
  put({});
  acts(a_, 0s);
  a_.on_read(at(20s), store_);
  EXPECT_EQ(a_.until(), at(minus_clock_drift(ttl)));
  acts(a_, 20s);
  a_.on_read(at(30s), store_);
  EXPECT_EQ(a_.until(), at(20s + minus_clock_drift(ttl)));
}

TEST_F(Room, turn_does_not_start_if_the_write_is_confirmed_too_late) {
  put({});
  acts(a_, 0s);
  a_.on_read(at(minus_clock_drift(ttl)), store_);
  EXPECT_FALSE(a_.until());
}

TEST_F(Room, expired_turn_is_not_revived) {
  let_a_acquire_the_lease();
  acts(a_, 10s);
  a_.on_read(at(minus_clock_drift(ttl)), store_);
  EXPECT_EQ(a_.until(), at(minus_clock_drift(ttl)));
  EXPECT_FALSE(writes(a_, minus_clock_drift(ttl)))
      << "expected no write after the lease expired, because the command might still be running";
  a_.end_turn("late");
  a_.on_read(at(minus_clock_drift(ttl)), store_);
  EXPECT_FALSE(a_.until());
}

TEST_F(Room, turn_does_not_start_on_a_machine_that_is_stopping) {
  put({});
  acts(a_, 0s);
  EXPECT_TRUE(a_.may_hold(at(0s)));
  a_.set_wants_lease(false);
  const auto freed = acts(a_, 1s);
  EXPECT_FALSE(a_.until());
  ASSERT_TRUE(freed);
  EXPECT_EQ(freed->ttl, 0s);
  a_.on_read(at(1s), store_);
  EXPECT_FALSE(a_.may_hold(at(1s)));
}

// A write that got no response can still reach the store for some time.
TEST_F(Room, stopping_machine_waits_until_its_pending_write_can_no_longer_arrive) {
  put({});
  const ReadResult free = store_;
  acts(a_, 0s);
  a_.set_wants_lease(false);
  a_.on_read(at(1s), free);
  EXPECT_TRUE(a_.may_hold(at(1s)));
  a_.on_read(at(2s), free);
  EXPECT_FALSE(a_.may_hold(at(2s)));
}

// Rule E4.
TEST_F(Room, new_token_is_higher_than_the_previous_one_and_follows_the_clock) {
  struct Case {
    std::uint64_t seen, clock, token;
  };
  constexpr std::uint64_t in_the_year_3000 = 32'503'680'000'000'000;
  for (const auto& [seen, clock, token] :
       {Case{7, 1000, 1000}, Case{1000, 1000, 1001}, Case{5000, 1000, 5001},
        Case{7, in_the_year_3000, token_max.value / 2}}) {
    put({.token = Token{seen}});
    LeaseElector claim = start("a.1");
    claim.on_read(at(0s), store_);
    const auto swap = claim.take_write(at(0s), Token{clock}, 1);
    EXPECT_EQ(swap->record.token, Token{token});
    EXPECT_TRUE(parse_record(to_text(swap->record)));
  }
}

TEST_F(Room, token_stays_the_same_for_the_whole_turn) {
  let_a_acquire_the_lease();
  EXPECT_EQ(in(acts(a_, 6s)).token, clock_now);
  EXPECT_EQ(a_.token(), clock_now);
}

// Rule E5.
TEST_F(Room, lease_is_released_only_when_all_processes_are_dead) {
  let_a_acquire_the_lease();
  a_.set_wants_lease(false);
  EXPECT_EQ(in(acts(a_, 6s)).holder, "a.1")
      << "expected a.1 to keep the lease, because its command is still stopping";
  a_.end_turn("stopped");
  const auto freed = acts(a_, 7s);
  EXPECT_EQ(
      freed,
      (LeaseRecord{
          .token = clock_now, .nonce = nonce_, .end_reason = "stopped", .previous_holder = "a.1"}));
  EXPECT_EQ(in(acts(b_, 7s)).holder, "b.1");
  EXPECT_FALSE(acts(a_, 7s)) << "expected no write from a.1, because b.1 now holds the lease";
}

// The turn's last renewal reaches the store after the first attempt to release the lease.
TEST_F(Room, lease_release_is_retried_while_the_record_still_names_the_holder) {
  let_a_acquire_the_lease();
  a_.on_read(at(6s), store_);
  const auto late = a_.take_write(at(6s), clock_now, 77);
  a_.end_turn("ended");
  a_.on_read(at(7s), store_);
  EXPECT_TRUE(a_.take_write(at(7s), clock_now, 78));
  store_ = {.version = "77", .record = late->record};
  EXPECT_EQ(in(acts(a_, 7s)).ttl, 0s);
}

// Rule E6.
TEST_F(Room, missing_corrupt_or_older_record_is_replaced_by_an_empty_one) {
  const ReadResult older{.version = "old", .record = LeaseRecord{.token = Token{6}, .nonce = 1}};
  for (const ReadResult& bad : {ReadResult{}, ReadResult{.version = "hello"}, older}) {
    put({.holder = "b.1", .token = Token{7}, .ttl = 60s});
    LeaseElector claim = start("a.1");
    claim.on_read(at(0s), store_);
    store_ = bad;
    const auto empty = acts(claim, 1s);
    EXPECT_EQ(empty, (LeaseRecord{.token = Token{7}, .ttl = 60s, .nonce = nonce_})) << bad.version;
    EXPECT_FALSE(acts(claim, 60s))
        << "expected no write yet, because an earlier holder's command might still be running";
    claim.on_read(at(61s), store_);
    EXPECT_EQ(in(writes(claim, 120s)).holder, "a.1");
  }
}

TEST_F(Room, holder_keeps_its_turn_after_the_record_is_lost) {
  let_a_acquire_the_lease();
  store_ = {};
  EXPECT_EQ(in(acts(a_, 1s)).holder, "")
      << "expected even the holder to write an empty record first (rule E6)";
  EXPECT_EQ(in(acts(a_, 1s)).holder, "a.1");
  a_.on_read(at(1s), store_);
  EXPECT_EQ(a_.until(), at(1s + minus_clock_drift(ttl)));
  EXPECT_EQ(a_.token(), clock_now);
}

// Rule E7.
TEST_F(Room, lease_is_handed_over_to_a_machine_that_volunteers) {
  let_a_acquire_the_lease();
  settles(b_, 0s);
  a_.seek_successor(any_machine);
  EXPECT_EQ(in(acts(a_, 1s)).handover_to, any_machine);
  EXPECT_FALSE(a_.has_successor());
  const LeaseRecord asked = *store_.record;
  const auto told = acts(b_, 2s);
  LeaseRecord expected = asked;
  expected.handover_to = "";
  expected.successor = "b.1";
  expected.nonce = nonce_;
  EXPECT_EQ(*told, expected)
      << "expected b.1 to volunteer as successor and leave the rest of the record unchanged";
  EXPECT_FALSE(acts(b_, 2s))
      << "expected no further write from b.1, because a.1 still holds the lease";
  EXPECT_FALSE(acts(a_, 2s));
  EXPECT_TRUE(a_.has_successor());
  EXPECT_EQ(in(acts(a_, 7s)).successor, "b.1")
      << "expected a.1 to keep the successor in the record when it renews the lease";
  a_.end_turn("handover");
  const auto freed = acts(a_, 8s);
  EXPECT_EQ(freed->successor, "b.1");
  EXPECT_EQ(freed->ttl, successor_timeout);
  EXPECT_FALSE(acts(a_, 8s))
      << "expected no write from a.1, because the released lease is reserved for b.1";
  EXPECT_EQ(in(acts(b_, 8s)).holder, "b.1");
  b_.on_read(at(8s), store_);
  EXPECT_FALSE(b_.took_over_expired());
}

TEST_F(Room, failed_machine_volunteers_only_once_the_holder_asks_for_any) {
  let_a_acquire_the_lease();
  b_.set_has_failed(true);
  a_.seek_successor(unfailed_machine);
  settles(a_, 1s);
  EXPECT_FALSE(acts(b_, 1s));
  LeaseElector c = start("c.1");
  const ReadResult asked = store_;
  EXPECT_EQ(in(acts(c, 1s)).successor, "c.1");
  store_ = asked;
  a_.seek_successor(any_machine);
  EXPECT_EQ(in(acts(a_, 2s)).handover_to, any_machine);
  EXPECT_EQ(in(acts(b_, 2s)).successor, "b.1");
}

TEST_F(Room, only_the_requested_machine_volunteers_as_successor) {
  let_a_acquire_the_lease();
  a_.seek_successor("c");
  acts(a_, 1s);
  EXPECT_FALSE(acts(b_, 1s));
  LeaseElector c = start("c.1");
  EXPECT_EQ(in(acts(c, 1s)).successor, "c.1");
}

TEST_F(Room, holder_keeps_the_lease_if_it_cancels_the_handover) {
  let_a_acquire_the_lease();
  a_.seek_successor(any_machine);
  acts(a_, 1s);
  a_.seek_successor("");
  EXPECT_EQ(in(acts(a_, 6s)).handover_to, "");
  EXPECT_FALSE(acts(b_, 6s));
}

TEST_F(Room, holder_sees_each_handover_request_from_an_operator_once) {
  let_a_acquire_the_lease();
  LeaseRecord asked = *store_.record;
  asked.handover_to = "b";
  put(asked);
  a_.on_read(at(1s), store_);
  EXPECT_EQ(a_.sought_successor(), "b");
  a_.seek_successor("");
  a_.on_read(at(6s), store_);
  EXPECT_EQ(a_.sought_successor(), "")
      << "expected a.1 to ignore a handover request that it has already seen";
  put(asked);
  a_.on_read(at(7s), store_);
  EXPECT_EQ(a_.sought_successor(), "b");
}

TEST_F(Room, holder_accepts_a_successor_that_volunteered_before_the_holder_saw_the_request) {
  let_a_acquire_the_lease();
  LeaseRecord asked = *store_.record;
  asked.handover_to = any_machine;
  put(asked);
  acts(b_, 1s);
  a_.on_read(at(1s), store_);
  EXPECT_TRUE(a_.has_successor());
}

// Rule E8.
TEST_F(Room, turn_ends_when_another_machine_has_taken_the_lease) {
  struct Case {
    LeaseRecord record;
    bool ends;
    const char* why;
  };
  const std::uint64_t mine = clock_now.value;
  const std::vector<Case> cases{
      {{.holder = "b.1", .token = Token{mine + 1}, .ttl = ttl}, true, "b.1 has taken the lease"},
      {{.holder = "b.1", .token = Token{mine}, .ttl = ttl}, true, "b.1 holds the same token"},
      {{.token = Token{mine + 1}, .ttl = ttl}, true, "a higher token has been issued"},
      {{.token = Token{mine}, .ttl = ttl}, false, "only the holder was cleared"},
      {{.holder = "b.1", .token = Token{mine - 1}, .ttl = ttl}, false, "the read is stale"},
  };
  for (const Case& it : cases) {
    LeaseElector claim = start("a.1");
    put({});
    settles(claim, 0s);
    put(it.record);
    claim.on_read(at(1s), store_);
    EXPECT_EQ(claim.until() == at(1s), it.ends)
        << "expected the lease of a.1 " << (it.ends ? "to" : "not to") << " end, because "
        << it.why;
    EXPECT_EQ(!writes(claim, 1s), it.ends)
        << "expected " << (it.ends ? "no" : "a") << " write from a.1, because " << it.why;
  }
}

// A holder that timed out might still have the virtual IPs of its turn.
TEST_F(Room, new_holder_knows_whether_the_last_holder_timed_out) {
  struct Case {
    LeaseRecord record;
    Duration seen_for;
    bool took_over_expired;
    const char* why;
  };
  const std::vector<Case> cases{
      {{.end_reason = "stopped", .previous_holder = "b.1"}, 0s, false, "stopped"},
      {{.holder = "b.1", .ttl = 60s, .end_reason = "stopped", .previous_holder = "c.1"},
       60s,
       true,
       "was-silent"},
      {{.ttl = 60s}, 60s, true, ""},
      {{.ttl = 5s, .successor = "c.1", .end_reason = "handover", .previous_holder = "b.1"},
       5s,
       false,
       "handover"},
      {{.holder = "a.0", .ttl = 60s}, 0s, false, "has-restarted"},
  };
  for (const Case& it : cases) {
    LeaseElector claim = start("a.1", "a.0");
    put(it.record);
    claim.on_read(at(0s), store_);
    settles(claim, it.seen_for);
    EXPECT_TRUE(claim.until());
    EXPECT_EQ(claim.took_over_expired(), it.took_over_expired) << to_text(it.record);
    EXPECT_EQ(store_.record->end_reason, it.why);
  }
}

// The first write reaches the store, but the writer does not read it back in time.
TEST_F(Room, new_holder_remembers_that_the_last_one_timed_out_despite_a_late_confirmation) {
  put({.holder = "b.1", .ttl = 60s});
  a_.on_read(at(0s), store_);
  a_.on_read(at(60s), store_);
  writes(a_, 60s);
  settles(a_, 120s);
  EXPECT_TRUE(a_.until());
  EXPECT_TRUE(a_.took_over_expired());
  EXPECT_EQ(store_.record->end_reason, "was-silent");
}

TEST_F(Room, write_is_retried_only_after_a_timeout_or_a_conflicting_write) {
  put({});
  const ReadResult free = store_;
  acts(a_, 0s);
  a_.on_read(at(1s), free);
  EXPECT_FALSE(a_.take_write(at(2s - 1us), clock_now, 5));
  EXPECT_EQ(a_.take_write(at(2s), clock_now, 5)->record.nonce, 5U)
      << "expected a retry with the new nonce, because the first write has timed out";
  store_ = {.version = "7", .record = LeaseRecord{.nonce = 7}};
  EXPECT_TRUE(acts(a_, 2s))
      << "expected an immediate retry, because a conflicting write has changed the record";
}

TEST_F(Room, lease_is_renewed_immediately_if_an_older_write_landed_instead_of_the_latest) {
  let_a_acquire_the_lease();
  a_.on_read(at(10s), store_);
  const auto late = a_.take_write(at(10s), clock_now, ++nonce_);
  a_.on_read(at(16s), store_);
  EXPECT_TRUE(a_.take_write(at(16s), clock_now, ++nonce_));
  ASSERT_TRUE(late);
  put(late->record);
  EXPECT_TRUE(acts(a_, 17s))
      << "expected a renewal, because the last confirmed write is still the one sent at 0 s";
}

TEST_F(Room, next_read_is_scheduled_for_when_an_action_is_due) {
  a_.on_read(at(0s), {});
  EXPECT_EQ(a_.next_read_at(at(0s), true), at(2s))
      << "expected a read after 2 s, because the lease record does not exist yet";
  let_a_acquire_the_lease();
  EXPECT_EQ(a_.next_read_at(at(1s), false), at(6s))
      << "expected the holder's next read when its renewal is due";
  EXPECT_EQ(a_.next_read_at(at(7s), false), at(9s))
      << "expected a read after 2 s, because the renewal is overdue";
  a_.seek_successor(any_machine);
  EXPECT_EQ(a_.next_read_at(at(1s), true), at(3s));

  settles(b_, 1s);
  EXPECT_EQ(b_.next_read_at(at(1s), true), at(7s));
  EXPECT_EQ(b_.next_read_at(at(1s), false), at(3s));
  EXPECT_EQ(b_.next_read_at(at(60s), true), at(61s))
      << "expected b.1 to read the record when the lease of a.1 expires";
}

}  // namespace
}  // namespace duckduckgoose::elector
