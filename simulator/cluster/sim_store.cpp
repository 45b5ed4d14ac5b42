#include "cluster/sim_store.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "fake/loop_impl.hpp"

namespace duckduckgoose::sim {

namespace {

/// A stale read is at most this many writes behind.
constexpr std::uint64_t stale_max = 5;

std::string holder_in(const std::string& text) {
  const auto record = elector::parse_record(text);
  return record && record->successor.empty() ? record->holder : "";
}

}  // namespace

class SimStore::Connection final : public elector::Store {
 public:
  Connection(SimStore& store, net::Loop& loop, Duration limit)
      : store_{store}, process_{loop.impl().process}, limit_{limit} {
    store_.connections_.push_back(this);
  }
  ~Connection() override { std::erase(store_.connections_, this); }

  void read(OnRead on_read) override {
    const FaultProfile& now = store_.faults;
    const Duration there = up_to(now.delay_max);
    const Duration back = up_to(now.delay_max);
    if (is_away() || happens(now.lost) || there + back > limit_) {
      return answer_after(limit_, [on_read = std::move(on_read)] { on_read(std::nullopt); });
    }
    after(there,
          [this, &world = store_.world_, process = process_, back, on_read = std::move(on_read)] {
            if (!world.lives(process)) return;  // this object died with the process
            const std::string text = last_read_ = store_.seen_text();
            answer_after(back, [text, on_read] {
              on_read(elector::ReadResult{.version = text, .record = elector::parse_record(text)});
            });
          });
  }

  /// A write that times out can still arrive later, even after its process has exited.
  void swap(const elector::CompareAndSwap& swap, std::function<void()> on_end) override {
    const FaultProfile& now = store_.faults;
    const Duration there = up_to(now.delay_max);
    const Duration back = up_to(now.delay_max);
    const auto write = [&store = store_, swap] {
      if (store.text() == swap.version) store.overwrite(elector::to_text(swap.record));
    };
    const bool is_lost = happens(now.lost);
    if (is_away()) store_.held_.emplace_back(write);
    if (!is_away()) after(is_lost ? up_to(3 * limit_) : there, write);
    if (!is_away() && happens(now.doubled)) after(up_to(3 * limit_), write);
    const bool is_late = is_away() || is_lost || there + back > limit_;
    answer_after(is_late ? limit_ : there + back, std::move(on_end));
  }

  void watch(std::function<void()> report) override { report_ = std::move(report); }
  [[nodiscard]] bool is_watched() const override { return is_watched_; }

  [[nodiscard]] const std::string& last_read() const { return last_read_; }

  void has_changed() {
    const bool is_told = report_ && is_watched_ && !is_away();
    if (is_told && !happens(store_.faults.unseen)) {
      answer_after(up_to(store_.faults.delay_max), report_);
    }
  }

 private:
  [[nodiscard]] bool is_away() const {
    return store_.faults.is_away || store_.cut_off.contains(store_.world_.machine_of(process_));
  }
  [[nodiscard]] bool happens(std::uint32_t prng) const { return store_.prng_.below(1000) < prng; }
  [[nodiscard]] Duration up_to(Duration longest) const { return store_.prng_.up_to(longest); }
  void after(Duration delay, fake::World::Task task) const {
    store_.world_.call_at(store_.world_.now() + delay, 0, std::move(task));
  }
  void answer_after(Duration delay, const std::function<void()>& task) const {
    store_.world_.call_at(store_.world_.now() + delay, process_, task);
  }

  SimStore& store_;
  fake::ProcessId process_;
  Duration limit_;
  std::function<void()> report_;
  std::string last_read_;
  bool is_watched_ = happens(500);  ///< Some scripts have no `watch`.
};

std::unique_ptr<elector::Store> SimStore::open(net::Loop& loop, Duration limit) {
  return std::make_unique<Connection>(*this, loop, limit);
}

std::string SimStore::seen_text() {
  const bool is_stale = prng_.below(1000) < faults.stale;
  const std::uint64_t age = is_stale ? prng_.below(std::min(texts_.size(), stale_max)) : 0;
  return texts_[texts_.size() - 1 - age];
}

void SimStore::overwrite(std::string text) {
  texts_.push_back(std::move(text));
  on_change(texts_.back());
  for (Connection* const it : connections_) it->has_changed();
}

void SimStore::come_back() {
  faults = {};
  cut_off.clear();
  for (const auto& write : std::exchange(held_, {})) write();
}

void SimStore::restore() {
  const std::string holder = holder_in(text());
  if (holder.empty()) return;
  auto first = texts_.end();
  while (first != texts_.begin() && holder_in(*std::prev(first)) == holder) --first;
  const auto count = static_cast<std::uint64_t>(texts_.end() - first);
  const std::string earlier = first[static_cast<std::ptrdiff_t>(prng_.below(count))];
  const bool hides_writes =
      earlier != text() && std::ranges::any_of(connections_, [&earlier](const Connection* it) {
        return it->last_read() == earlier;
      });
  if (!hides_writes) overwrite(earlier);
}

}  // namespace duckduckgoose::sim
