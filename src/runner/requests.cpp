#include "runner/requests.hpp"

#include <utility>

#include "store/fresh.hpp"

namespace duckduckgoose::runner {

namespace {

/// That of a record, in microseconds. It only matters if the record was lost.
Token wall_clock() { return Token{net::Loop::unix_ms() * 1000}; }

}  // namespace

Requests::Requests(net::Loop& loop, elector::Claim& claim, elector::Store& store,
                   std::function<void(bool has_answered)> on_read)
    : loop_{loop}, claim_{claim}, store_{store}, on_read_{std::move(on_read)} {}

void Requests::go_on() {
  is_paused_ = false;
  is_due_ = true;
  if (!std::exchange(is_watched_, true)) {
    store_.watch([this] {
      if (!is_paused_) go_on();
    });
  }
  if (!is_busy_) timer_ = loop_.timer_at(net::Loop::now(), [this] { read(); });
}

void Requests::pause() {
  is_paused_ = true;
  timer_.cancel();
}

void Requests::read() {
  is_busy_ = true;
  is_due_ = false;
  store_.read([this](const std::optional<elector::Sight>& sight) {
    if (sight) claim_.read(net::Loop::now(), *sight);
    if (sight) count_lost_writes(*sight);
    on_read_(sight.has_value());
    write();
  });
}

void Requests::count_lost_writes(const elector::Sight& sight) {
  if (std::exchange(has_written_, false) && !are_writes_lost()) ++lost_writes_;
  if (sight.version != replaced_) lost_writes_ = 0;
}

void Requests::write() {
  const Instant now = net::Loop::now();
  const auto nonce = store::random_bits();
  const auto swap = is_paused_ || !nonce ? std::nullopt : claim_.write(now, wall_clock(), *nonce);
  if (swap) {
    replaced_ = swap->version;
    has_written_ = true;
    return store_.swap(*swap, [this] { read(); });
  }
  is_busy_ = false;
  if (is_paused_) return;
  timer_ =
      loop_.timer_at(is_due_ ? now : claim_.read_at(now, store_.is_watched()), [this] { read(); });
}

}  // namespace duckduckgoose::runner
