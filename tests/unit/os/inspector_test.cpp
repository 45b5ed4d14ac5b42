#include "os/process/inspector.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <csignal>

#include "children.hpp"

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;
using State = ProcessSample::State;

/// A child process that calls `work` in a loop until it is killed.
class Child {
 public:
  explicit Child(void (*work)()) : id_{fork()} {
    if (id_ != 0) return;
    for (;;) work();
  }
  ~Child() { end(); }
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  [[nodiscard]] pid_t id() const { return id_; }
  void end() {
    if (id_ == 0) return;
    kill(id_, SIGKILL);
    wait_for_child(id_);
    id_ = 0;
  }

 private:
  pid_t id_;
};

void sleep_on() { pause(); }
void run_on() {
  volatile int end = 1000;
  for (int i = 0; i < end; ++i) {
  }
}

/// Polls until the process is in this state.
void wait_for(ProcessInspector& inspector, State state) {
  wait_until([&] { return inspector.sample().value().state == state; });
}

TEST(ProcessInspector, distinguishes_a_sleeping_from_a_stopped_process) {
  const Child child{sleep_on};
  ProcessInspector inspector{child.id()};
  wait_for(inspector, State::sleeping);
  EXPECT_THAT(inspector.describe(), ::testing::StartsWith("it was sleeping (state S"));
  kill(child.id(), SIGSTOP);
  wait_for(inspector, State::stopped);
  EXPECT_THAT(inspector.describe(), ::testing::StartsWith("it was stopped (state T"));
}

TEST(ProcessInspector, measures_the_cpu_time_of_a_running_process) {
  const Child child{run_on};
  ProcessInspector inspector{child.id()};
  wait_for(inspector, State::ready);
  inspector.set_baseline();
  const Duration before = inspector.sample().value().cpu_time;
  ASSERT_TRUE(wait_until([&] { return inspector.sample().value().cpu_time >= before + 20ms; }));
  EXPECT_THAT(inspector.describe(),
              ::testing::StartsWith("it was running or waiting for a CPU (state R"));
  EXPECT_THAT(inspector.describe(), ::testing::Not(::testing::HasSubstr("used 0 ms of CPU time")));
}

TEST(ProcessInspector, returns_no_sample_once_the_process_is_gone) {
  Child child{sleep_on};
  ProcessInspector inspector{child.id()};
  EXPECT_TRUE(inspector.sample());
  child.end();
  EXPECT_FALSE(inspector.sample());
}

}  // namespace
}  // namespace duckduckgoose::os
