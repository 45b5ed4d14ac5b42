#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/types.hpp"

/// Metrics for Prometheus: counters, histograms, and their text format.
namespace duckduckgoose::wire {

/// A counter with one label: maps each label value, a string literal, to its count. Insert every
/// label value with the count 0 at the start. Prometheus computes rates from differences, so it
/// would miss the first event of a series that first appears with the count 1.
using Tally = std::map<std::string_view, std::uint64_t>;

/// Counts durations in fixed buckets.
class Histogram {
 public:
  /// The upper bounds of the buckets: 1, 2, 3 and 5 times each power of ten from 100 us to 10 s, so
  /// that any fraction of a typical election timeout is close to a bound.
  static constexpr std::array<Duration, 24> bounds = [] {
    std::array<Duration, 24> all{};
    Duration power{100};
    for (std::size_t i = 0; i < all.size(); i += 4, power *= 10) {
      all.at(i) = power;
      all.at(i + 1) = 2 * power;
      all.at(i + 2) = 3 * power;
      all.at(i + 3) = 5 * power;
    }
    return all;
  }();
  static_assert(bounds.back() == std::chrono::seconds{50});

  void add(Duration took);
  void merge(const Histogram& other);

  /// The non-cumulative count for each bucket, whose upper bound is inclusive. The last entry
  /// counts durations above the highest bound.
  [[nodiscard]] const std::array<std::uint64_t, bounds.size() + 1>& counts() const {
    return counts_;
  }
  [[nodiscard]] Duration sum() const { return sum_; }

 private:
  std::array<std::uint64_t, bounds.size() + 1> counts_{};
  Duration sum_{0};
};

/// Counts the durations of the last `window`, and forgets them one second at a time.
class RecentHistogram {
 public:
  static constexpr std::chrono::seconds window{15};

  void add(Duration took, Instant now);
  [[nodiscard]] Histogram get(Instant now) const;

 private:
  struct Second {
    Instant began{};
    Histogram durations{};
  };
  std::array<Second, window.count()> seconds_{};
};

/// The text format of the metrics. Both formats have the same samples, and differ in their metadata
/// lines.
enum class MetricsFormat : std::uint8_t {
  prometheus,   ///< The Prometheus text format, version 0.0.4, which every tool supports.
  openmetrics,  ///< OpenMetrics 1.0, with units and an EOF marker, for tools that request it.
};
[[nodiscard]] std::string_view content_type_of(MetricsFormat format);

/// The name and the help text of a metric.
struct Metric {
  std::string_view name, help;
};
/// The gauges that both a node and a runner with an external store export, so that the same alerts
/// work for both.
inline constexpr Metric is_goose_metric{"duckduckgoose_name_is_goose",
                                        "1 if this machine is the service's active machine."};
inline constexpr Metric healthy_metric{"duckduckgoose_name_healthy",
                                       "0 if the service cannot run on this machine."};
inline constexpr Metric running_metric{
    "duckduckgoose_name_running",
    "1 if the service is running here and has passed its health check."};
inline constexpr Metric spare_metric{
    "duckduckgoose_name_spare",
    "1 if this machine is a spare that is ready to take over the service."};
inline constexpr Metric expects_spare_metric{
    "duckduckgoose_name_expects_spare",
    "1 if the service should have a spare; 0 if it has DUCK_EXPECT_SPARE=no on this machine."};
inline constexpr Metric state_metric{
    "duckduckgoose_name_state",
    "The state label gives the service's state on this machine. The value is always 1."};

/// Serialises metrics in sequence. Nothing is escaped, because all names, help texts and labels are
/// our own literals.
class MetricsWriter {
 public:
  using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  explicit MetricsWriter(MetricsFormat format) : format_{format} {}

  /// Starts a metric, whose samples are then written with add(). `name` must be a literal. A
  /// counter's name ends in "_total", after any unit, as in "_seconds_total" or "_bytes_total".
  MetricsWriter& gauge(std::string_view name, std::string_view help);
  MetricsWriter& gauge(const Metric& metric) { return gauge(metric.name, metric.help); }
  MetricsWriter& counter(std::string_view name, std::string_view help);
  MetricsWriter& add(std::uint64_t value, Labels labels = {});
  /// Adds a sample, which is written in seconds.
  MetricsWriter& add(Duration value, Labels labels = {});

  /// Writes a complete metric.
  void histogram(std::string_view name, std::string_view help, const Histogram& histogram);
  /// Writes a complete counter with one sample for each key of `tally`. The key becomes the value
  /// of the label `label`.
  void tally(std::string_view name, std::string_view help, std::string_view label,
             const Tally& tally);

  [[nodiscard]] std::string finish() &&;

 private:
  void begin_metric(std::string_view name, std::string_view type, std::string_view help);
  void write_metadata(std::string_view what, std::string_view metric, std::string_view text);
  void write_sample(std::string_view suffix, Labels labels, std::string_view value);

  MetricsFormat format_;
  std::string_view name_;
  std::string text_;
};

}  // namespace duckduckgoose::wire
