#include "elector/script.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "children.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::elector {
namespace {

using namespace std::chrono_literals;

const LeaseRecord record{.holder = "a.1", .token = Token{7}, .ttl = 60s, .nonce = 5};
constexpr Duration long_enough = 60s;

/// Runs a shell script that the test supplies. In the script, `$F` is a temporary directory.
class Scripts : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(directory_.data()), nullptr); }
  void TearDown() override {
    script_.reset();
    std::filesystem::remove_all(directory_);
  }

  void start(const std::string& text, Duration timeout = long_enough) {
    const std::string path = directory_ + "/script";
    std::ofstream{path} << "#!/bin/sh\nF=" << directory_ << "\n" << text << "\n";
    chmod(path.c_str(), S_IRWXU);
    const ScriptSettings file{
        .argv = {path}, .name = "mail", .run_id = "script-test", .timeout = timeout};
    auto lines = start_script(file);
    ASSERT_TRUE(lines) << lines.error();
    script_.emplace(
        loop_, *std::move(lines), timeout,
        StoreListener{.on_error = [this](const std::string& it) { said_.push_back(it); },
                      .on_dead = [this] { loop_.stop(); }});
  }
  /// Runs the loop until a callback stops it.
  void run_loop() {
    const net::Timer limit = loop_.timer_at(net::Loop::now() + long_enough + 10s, [this] {
      ADD_FAILURE() << "expected the script to finish, or its own timeout to expire";
      loop_.stop();
    });
    loop_.run();
  }
  std::optional<ReadResult> read() {
    std::optional<ReadResult> shown;
    script_->read([&](const std::optional<ReadResult>& read_result) {
      shown = read_result;
      loop_.stop();
    });
    run_loop();
    return shown;
  }
  void swap(const std::string& version, const LeaseRecord& next = record) {
    script_->swap({.version = version, .record = next}, [this] { loop_.stop(); });
    run_loop();
  }
  [[nodiscard]] std::string text_of(const std::string& name) const {
    std::ostringstream text;
    text << std::ifstream{directory_ + "/" + name}.rdbuf();
    return text.str();
  }
  /// Runs the loop until `is_true` returns true.
  void until(const std::function<bool()>& is_true) {
    wait_until([&] {
      if (is_true()) return true;
      const net::Timer timer = loop_.timer_at(net::Loop::now() + 1ms, [this] { loop_.stop(); });
      loop_.run();
      return is_true();
    });
  }

  std::string directory_ = testing::TempDir() + "ddg-script-XXXXXX";
  net::Loop loop_;
  std::vector<std::string> said_;
  std::optional<Script> script_;
};

TEST_F(Scripts, can_read_and_swap_the_lease_record) {
  start(R"sh(case $1 in
    read) cat $F/$DUCK_NAME 2>/dev/null; exit 0 ;;
    swap) [ "$(cat $F/mail 2>/dev/null)" != "$2" ] || echo "$3" >$F/mail ;;
    esac)sh");
  EXPECT_EQ(read(), ReadResult{})
      << "expected an empty result, because no record has been written yet";
  swap("");
  EXPECT_EQ(read(), (ReadResult{.version = to_text(record), .record = record}));
  const LeaseRecord next{.holder = "b.2", .token = Token{8}, .ttl = 30s, .nonce = 6};
  swap("another one", next);
  EXPECT_EQ(read(), (ReadResult{.version = to_text(record), .record = record}))
      << "expected no change, because the swap did not name the stored version";
  swap(to_text(record), next);
  EXPECT_EQ(read(), (ReadResult{.version = to_text(next), .record = next}));
  EXPECT_EQ(said_, std::vector<std::string>{});
}

TEST_F(Scripts, receive_the_version_exactly_as_they_printed_it) {
  const std::string odd = " it's \"odd\" $(x) \\ \n\n* ";
  start("[ $1 = read ] && exec cat $F/odd; printf %s \"$2\" >$F/old");
  std::ofstream{directory_ + "/odd"} << odd << "\n";
  EXPECT_EQ(read(), ReadResult{.version = odd});
  swap(odd);
  EXPECT_EQ(text_of("old"), odd);
}

TEST_F(Scripts, receive_their_timeout_in_the_environment) {
  start("echo $DUCK_TIMEOUT_MS");
  EXPECT_EQ(read(), ReadResult{.version = "60000"});
}

TEST_F(Scripts, report_their_exit_code_and_stderr_if_they_fail) {
  start(R"(echo holder=; printf 'no such table\nLINE 1: x\n        ^\n' >&2; exit 3)");
  EXPECT_FALSE(read());
  EXPECT_EQ(
      said_.back(),
      "the elector script failed to read the lease record: exit code 3: no such table LINE 1: x ^");
  swap("");
  EXPECT_EQ(said_.size(), 2U);
}

TEST_F(Scripts, have_their_errors_cut_off_at_a_password_but_not_at_an_ordinary_colon) {
  start(R"(cat $F/error >&2; exit 1)");
  for (const auto& [error, shown] : std::vector<std::pair<std::string, std::string>>{
           {"psql: invalid URI postgres://app:my secret@db", "psql: invalid URI postgres://..."},
           {"error: cannot use app:secret@tcp(db)", "error: cannot use app:..."},
           {"error: password = my secret@1", "error: password =..."},
           {"https://db/a: 403; see https://db/?key=secret", "https://db/a: 403; see https://..."},
           {"psql: error: no user app@corp", "psql: error: no user app@corp"}}) {
    std::ofstream{directory_ + "/error"} << error;
    EXPECT_FALSE(read());
    EXPECT_EQ(said_.back(),
              "the elector script failed to read the lease record: exit code 1: " + shown);
  }
}

TEST_F(Scripts, report_an_error_if_they_cannot_be_run) {
  start("");
  std::filesystem::remove(directory_ + "/script");
  EXPECT_FALSE(read());
  EXPECT_NE(said_.back().find("cannot find program"), std::string::npos) << said_.back();
}

TEST_F(Scripts, report_an_error_if_their_output_is_too_long_or_binary) {
  for (const char* const text :
       {"head -c 501 /dev/zero | tr '\\0' x", "head -c 3 /dev/zero", "seq 1000000"}) {
    start(text);
    EXPECT_FALSE(read()) << text;
    EXPECT_EQ(said_.back(), "the elector script's output is not a valid lease record");
  }
}

TEST_F(Scripts, are_killed_with_all_their_children_on_timeout) {
  start("setsid sleep 1000 & echo $! >$F/daemon; while :; do echo x; done", 200ms);
  EXPECT_FALSE(read());
  EXPECT_EQ(said_.back(),
            "the elector script failed to read the lease record: it took longer than 200ms and was "
            "killed; either the store is slow, or the script is using the wrong address, port or "
            "certificate");
  EXPECT_FALSE(os::find_process(std::stoi(text_of("daemon"))));
}

TEST_F(Scripts, do_not_leave_any_process_behind_when_they_exit) {
  start("setsid sleep 1000 >/dev/null & echo $! >$F/daemon");
  EXPECT_TRUE(read());
  EXPECT_FALSE(os::find_process(std::stoi(text_of("daemon"))));
}

TEST_F(Scripts, report_record_changes_in_watch_mode) {
  start(
      "echo changed; while [ ! -e $F/go ]; do sleep 0.01; done; echo changed; "
      "while [ ! -e $F/end ]; do sleep 0.01; done");
  int changes = 0;
  EXPECT_FALSE(script_->is_watched());
  script_->watch([&] { ++changes; });
  until([&] { return changes == 1; });
  EXPECT_TRUE(script_->is_watched());
  std::ofstream{directory_ + "/go"} << "";
  until([&] { return changes == 2; });
  std::ofstream{directory_ + "/end"} << "";
  until([&] { return !script_->is_watched(); });
  EXPECT_EQ(changes, 3) << "expected two reported changes, plus one when the watch script exits";
}

TEST_F(Scripts, can_be_read_even_if_they_do_not_support_watch_mode) {
  start("[ $1 = read ]");
  script_->watch([] { ADD_FAILURE(); });
  EXPECT_TRUE(read());
  EXPECT_FALSE(script_->is_watched());
}

TEST_F(Scripts, report_an_error_if_their_helper_process_has_died) {
  start("");
  for (const pid_t child : os::children_of(getpid())) kill(child, SIGKILL);
  run_loop();
  EXPECT_FALSE(read());
  EXPECT_EQ(said_.back(),
            "the elector script failed to read the lease record: the helper process that runs the "
            "script is not responding");
}

}  // namespace
}  // namespace duckduckgoose::elector
