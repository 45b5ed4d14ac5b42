#include "wire/metrics.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

using namespace std::chrono_literals;

std::string written(MetricsFormat format) {
  MetricsWriter out{format};
  out.gauge("voters", "How many nodes vote.").add(3);
  out.counter("waited_seconds_total", "How long.").add(1250ms, {{"for", "n1"}, {"why", "lost"}});
  out.tally("exits_total", "How it ended.", "how", {{"failure", 0}, {"success", 2}});
  return std::move(out).finish();
}

TEST(Metrics, include_units_and_an_eof_marker_in_openmetrics_format) {
  EXPECT_EQ(written(MetricsFormat::openmetrics),
            "# HELP voters How many nodes vote.\n"
            "# TYPE voters gauge\n"
            "voters 3\n"
            "# HELP waited_seconds How long.\n"
            "# TYPE waited_seconds counter\n"
            "# UNIT waited_seconds seconds\n"
            "waited_seconds_total{for=\"n1\",why=\"lost\"} 1.25\n"
            "# HELP exits How it ended.\n"
            "# TYPE exits counter\n"
            "exits_total{how=\"failure\"} 0\n"
            "exits_total{how=\"success\"} 2\n"
            "# EOF\n");
}

TEST(Metrics, keep_the_total_suffix_in_counter_metadata_in_prometheus_format) {
  EXPECT_EQ(written(MetricsFormat::prometheus),
            "# HELP voters How many nodes vote.\n"
            "# TYPE voters gauge\n"
            "voters 3\n"
            "# HELP waited_seconds_total How long.\n"
            "# TYPE waited_seconds_total counter\n"
            "waited_seconds_total{for=\"n1\",why=\"lost\"} 1.25\n"
            "# HELP exits_total How it ended.\n"
            "# TYPE exits_total counter\n"
            "exits_total{how=\"failure\"} 0\n"
            "exits_total{how=\"success\"} 2\n");
}

TEST(Metrics, format_durations_as_seconds_without_rounding) {
  const auto text = [](Duration duration) {
    MetricsWriter out{MetricsFormat::prometheus};
    const std::string line = std::move(out.gauge("x", "y").add(duration)).finish();
    return line.substr(line.rfind(' ') + 1);
  };
  EXPECT_EQ(text(0us), "0.0\n");
  EXPECT_EQ(text(1us), "0.000001\n");
  EXPECT_EQ(text(100ms), "0.1\n");
  EXPECT_EQ(text(60s), "60.0\n");
  EXPECT_EQ(text(1795478400123ms), "1795478400.123\n");
}

TEST(Histogram, bucket_upper_bounds_are_inclusive) {
  Histogram histogram;
  histogram.add(0us);
  histogram.add(100us);
  histogram.add(101us);
  histogram.add(50s);
  histogram.add(60s);
  const auto& counts = histogram.counts();
  EXPECT_EQ(counts[0], 2U) << "expected 0 us and 100 us in the bucket that ends at 100 us";
  EXPECT_EQ(counts[1], 1U) << "expected 101 us in the bucket that ends at 200 us";
  EXPECT_EQ(counts[Histogram::bounds.size() - 1], 1U);
  EXPECT_EQ(counts.back(), 1U) << "expected 60 s in the overflow bucket";
  EXPECT_EQ(histogram.sum(), 110s + 201us);
}

TEST(Histogram, is_written_with_cumulative_buckets) {
  Histogram histogram;
  histogram.add(150us);
  histogram.add(60s);
  MetricsWriter out{MetricsFormat::openmetrics};
  out.histogram("gap_seconds", "How long.", histogram);
  const std::string text = std::move(out).finish();
  EXPECT_TRUE(
      text.starts_with("# HELP gap_seconds How long.\n"
                       "# TYPE gap_seconds histogram\n"
                       "# UNIT gap_seconds seconds\n"
                       "gap_seconds_bucket{le=\"0.0001\"} 0\n"
                       "gap_seconds_bucket{le=\"0.0002\"} 1\n"))
      << text;
  EXPECT_TRUE(
      text.ends_with("gap_seconds_bucket{le=\"50.0\"} 1\n"
                     "gap_seconds_bucket{le=\"+Inf\"} 2\n"
                     "gap_seconds_sum 60.00015\n"
                     "gap_seconds_count 2\n"
                     "# EOF\n"))
      << text;
}

TEST(RecentHistogram, forgets_durations_that_have_left_its_window) {
  const Instant began{10h};
  RecentHistogram recent;
  recent.add(1us, began);
  recent.add(2us, began + 500ms);
  recent.add(4us, began + 10s);
  EXPECT_EQ(recent.get(began + 14s).counts().front(), 3U);
  EXPECT_EQ(recent.get(began + 15s).sum(), 4us);
  recent.add(8us, began + 15s);
  EXPECT_EQ(recent.get(began + 15s).sum(), 12us);
  EXPECT_EQ(recent.get(began + 1h).sum(), 0us);
}

}  // namespace
}  // namespace duckduckgoose::wire
