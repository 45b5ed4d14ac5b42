#include "wire/metrics.hpp"

#include <algorithm>

namespace duckduckgoose::wire {

namespace {

/// Formats seconds as "0.25" or "1.0". This is exact, because a Duration is whole microseconds.
std::string seconds_text(Duration duration) {
  constexpr std::size_t digits = 6;
  const auto whole = std::chrono::floor<std::chrono::seconds>(duration);
  std::string fraction = std::to_string((duration - whole).count());
  fraction.insert(0, digits - fraction.size(), '0');
  fraction.resize(std::max<std::size_t>(fraction.find_last_not_of('0') + 1, 1));
  return std::to_string(whole.count()) + "." + fraction;
}

}  // namespace

void Histogram::add(Duration took) {
  const auto bound = std::ranges::lower_bound(bounds, took);
  ++counts_.at(static_cast<std::size_t>(bound - bounds.begin()));
  sum_ += took;
}

void Histogram::merge(const Histogram& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i) counts_.at(i) += other.counts_.at(i);
  sum_ += other.sum_;
}

void RecentHistogram::add(Duration took, Instant now) {
  const auto uptime = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  Second& second = seconds_.at(static_cast<std::size_t>(uptime.count()) % seconds_.size());
  if (second.began != Instant{uptime}) second = {.began = Instant{uptime}};
  second.durations.add(took);
}

Histogram RecentHistogram::get(Instant now) const {
  Histogram all;
  for (const Second& it : seconds_) {
    if (now - it.began < window) all.merge(it.durations);
  }
  return all;
}

std::string_view content_type_of(MetricsFormat format) {
  return format == MetricsFormat::openmetrics
             ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
             : "text/plain; version=0.0.4; charset=utf-8";
}

MetricsWriter& MetricsWriter::gauge(std::string_view name, std::string_view help) {
  begin_metric(name, "gauge", help);
  return *this;
}

MetricsWriter& MetricsWriter::counter(std::string_view name, std::string_view help) {
  begin_metric(name, "counter", help);
  return *this;
}

MetricsWriter& MetricsWriter::add(std::uint64_t value, Labels labels) {
  write_sample("", labels, std::to_string(value));
  return *this;
}

MetricsWriter& MetricsWriter::add(Duration value, Labels labels) {
  write_sample("", labels, seconds_text(value));
  return *this;
}

void MetricsWriter::histogram(std::string_view name, std::string_view help,
                              const Histogram& histogram) {
  begin_metric(name, "histogram", help);
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < histogram.counts().size(); ++i) {
    count += histogram.counts().at(i);
    const bool is_last = i == Histogram::bounds.size();
    const std::string bound = is_last ? "+Inf" : seconds_text(Histogram::bounds.at(i));
    write_sample("_bucket", {{"le", bound}}, std::to_string(count));
  }
  write_sample("_sum", {}, seconds_text(histogram.sum()));
  write_sample("_count", {}, std::to_string(count));
}

void MetricsWriter::tally(std::string_view name, std::string_view help, std::string_view label,
                          const Tally& tally) {
  begin_metric(name, "counter", help);
  for (const auto& [word, count] : tally) add(count, {{label, word}});
}

std::string MetricsWriter::finish() && {
  if (format_ == MetricsFormat::openmetrics) text_ += "# EOF\n";
  return std::move(text_);
}

/// OpenMetrics omits "_total" from a counter's name in the metadata lines. The Prometheus text
/// format keeps it.
void MetricsWriter::begin_metric(std::string_view name, std::string_view type,
                                 std::string_view help) {
  constexpr std::string_view total = "_total";
  name_ = name;
  const bool is_open = format_ == MetricsFormat::openmetrics;
  const std::string_view metric =
      is_open && name.ends_with(total) ? name.substr(0, name.size() - total.size()) : name;
  write_metadata("HELP", metric, help);
  write_metadata("TYPE", metric, type);
  if (is_open && metric.ends_with("_seconds")) write_metadata("UNIT", metric, "seconds");
  if (is_open && metric.ends_with("_bytes")) write_metadata("UNIT", metric, "bytes");
}

void MetricsWriter::write_metadata(std::string_view what, std::string_view metric,
                                   std::string_view text) {
  text_.append("# ").append(what).append(" ").append(metric).append(" ").append(text).append("\n");
}

void MetricsWriter::write_sample(std::string_view suffix, Labels labels, std::string_view value) {
  text_.append(name_).append(suffix);
  char before = '{';
  for (const auto& [label, word] : labels) {
    text_ += std::exchange(before, ',');
    text_.append(label).append("=\"").append(word).append("\"");
  }
  if (labels.size() > 0) text_ += '}';
  text_.append(" ").append(value).append("\n");
}

}  // namespace duckduckgoose::wire
