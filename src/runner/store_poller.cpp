#include "runner/store_poller.hpp"

#include <utility>

#include "datadir/fresh.hpp"

namespace duckduckgoose::runner {

namespace {

/// The time of day in microseconds, as a token. This token only matters if the record was lost.
Token wall_clock() { return Token{net::Loop::unix_ms() * 1000}; }

}  // namespace

StorePoller::StorePoller(net::Loop& loop, elector::LeaseElector& lease_elector,
                         elector::Store& store, std::function<void(bool has_response)> on_read)
    : loop_{loop}, elector_{lease_elector}, store_{store}, on_read_{std::move(on_read)} {}

void StorePoller::poll_now() {
  is_paused_ = false;
  is_poll_due_ = true;
  if (!std::exchange(is_watched_, true)) {
    store_.watch([this] {
      if (!is_paused_) poll_now();
    });
  }
  if (!is_busy_) timer_ = loop_.timer_at(net::Loop::now(), [this] { read(); });
}

void StorePoller::pause() {
  is_paused_ = true;
  timer_.cancel();
}

void StorePoller::read() {
  is_busy_ = true;
  is_poll_due_ = false;
  store_.read([this](const std::optional<elector::ReadResult>& read_result) {
    if (read_result) {
      elector_.on_read(net::Loop::now(), *read_result);
      if (std::exchange(has_written_, false) && !are_writes_lost()) ++lost_writes_;
      if (read_result->version != replaced_version_) lost_writes_ = 0;
    }
    on_read_(read_result.has_value());
    write();
  });
}

void StorePoller::write() {
  const Instant now = net::Loop::now();
  const auto nonce = datadir::random_bits();
  auto swap = is_paused_ || !nonce ? std::nullopt : elector_.take_write(now, wall_clock(), *nonce);
  if (swap) {
    swap->record.written_ms = net::Loop::unix_ms();
    replaced_version_ = swap->version;
    has_written_ = true;
    return store_.swap(*swap, [this] { read(); });
  }
  is_busy_ = false;
  if (is_paused_) return;
  timer_ = loop_.timer_at(is_poll_due_ ? now : elector_.next_read_at(now, store_.is_watched()),
                          [this] { read(); });
}

}  // namespace duckduckgoose::runner
