#include <gtest/gtest.h>

#include "cli/commands/commands.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

TEST(RecordText, says_where_a_service_is_running_and_why) {
  struct Evidence {
    elector::LeaseRecord record;
    std::string text;
  };
  const std::vector<Evidence> cases{
      {{.holder = "b.1", .ttl = 60s}, "mail is on b (since 1970-01-01 00:00:00)"},
      {{.holder = "b.1", .ttl = 60s, .end_reason = "was-silent", .previous_holder = "a.1"},
       "mail is on b (since 1970-01-01 00:00:00) because a stopped responding"},
      {{.end_reason = "was-stopped", .previous_holder = "a.1"},
       "mail is down because a was stopped"},
      {{.ttl = 5s, .successor = "b.1", .end_reason = "handed-over", .previous_holder = "a.1"},
       "mail is moving to b because a handed over"},
      {{.ttl = 60s},
       "the lease record for mail is new, so all machines wait 60 s before starting the service, "
       "in case it is still running somewhere"}};
  setenv("TZ", "UTC", 1);
  for (const Evidence& it : cases) {
    EXPECT_EQ(record_text("mail", {.version = "x", .record = it.record}), it.text);
  }
}

TEST(RecordText, reports_a_missing_or_invalid_lease_record) {
  EXPECT_EQ(record_text("mail", {}),
            "the store has no lease record for mail; the first `duckduckgoose run --elector` will "
            "create one");
  EXPECT_EQ(record_text("mail", {.version = "hello"}),
            "the store has no lease record for mail (the stored value is not a valid record); the "
            "first `duckduckgoose run --elector` will create one");
}

}  // namespace
}  // namespace duckduckgoose::cli
