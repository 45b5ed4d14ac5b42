#include "systemd/drop_in.hpp"

#include <gtest/gtest.h>

#include <csignal>
#include <string>
#include <vector>

#include "systemd/skipped_stop.hpp"
#include "systemd/unit_report.hpp"

namespace duckduckgoose::systemd {
namespace {

/// A command as `systemctl show` prints it. An empty `status` means that it has not exited.
std::string command(const std::string& words, const std::string& status = "",
                    bool ignores_errors = false) {
  return "{ path=x ; argv[]=" + words + " ; ignore_errors=" + (ignores_errors ? "yes" : "no") +
         " ; pid=0 ; code=" +
         (status.empty() ? "(null) ; status=0/0" : "exited ; status=" + status) + " }\n";
}
std::string recorder() { return command("duckduckgoose unit ended --record-stop"); }
std::string guard() { return command("duckduckgoose only -E 1 --name web -- true unit-guard"); }

UnitProperties unit_with(UnitProperties settings) {
  settings.insert({{"Id", "web.service"},
                   {"LoadState", "loaded"},
                   {"Type", "oneshot"},
                   {"ExecCondition", guard()},
                   {"ExecStop", command("down") + recorder()}});
  return settings;
}

TEST(Recorder, confirms_a_stop_only_if_every_stop_command_is_known_to_have_succeeded) {
  struct Row {
    std::string step, commands, success;
    bool is_proven;
    std::string problem;
  };
  const std::string erased = "a daemon-reload erased the exit code of ExecStop=a";
  const std::vector<Row> rows{
      {"stop", command("a", "0") + command("b", "0") + recorder(), "1", true, ""},
      {"stop", command("a", "1") + recorder(), "1", false, "ExecStop=a failed with status 1"},
      {"stop", command("a", "2", true) + command("b", "0") + recorder(), "", false,
       "ExecStop=a failed with status 2"},
      {"stop", command("a") + command("b", "0") + recorder(), "", true, ""},
      {"stop", command("a", "", true) + recorder(), "", false, erased},
      {"stop", command("a") + recorder(), "143", false, erased},
      {"stop", command("a", "0") + recorder() + command("b"), "", false, ""},
      {"stop", recorder(), "", false, "it is masked or has no ExecStop="},
      {"stop-post", command("a", "0") + recorder() + command("b", "0"), "", true, ""},
      {"stop-post", command("a") + recorder(), "", false, "ExecStop=a did not run"},
      {"stop-post", command("a ; code=exited ; status=0 }"), "", false,
       "ExecStop=a ; code=exited ; status=0 } did not run"}};
  for (const Row& it : rows) {
    const StopVerdict proof = judge_stop(unit_with(
        {{"SubState", it.step}, {"ExecStop", it.commands}, {"SuccessExitStatus", it.success}}));
    EXPECT_EQ(proof.is_proven, it.is_proven) << it.commands;
    EXPECT_EQ(proof.problem, it.problem) << it.commands;
  }
}

TEST(SkippedStop, is_run_only_if_the_start_command_has_exited_by_itself) {
  const auto permits = [](UnitProperties unit, std::string_view job = "start running") {
    unit.insert(
        {{"SubState", "stop-post"},
         {"Result", "exit-code"},
         {"MainPID", "0"},
         {"Job", "7"},
         {"ExecCondition", command("duckduckgoose only -E 1 --name web -- true unit-guard", "0")},
         {"ExecStart", command("up", "1")}});
    return has_start_failed_by_itself(unit_with(unit), job);
  };
  EXPECT_TRUE(permits({}));
  for (const char* const job : {"stop running", "restart running", "start waiting", ""})
    EXPECT_FALSE(permits({}, job)) << job;
  for (const UnitProperties::value_type& it : std::vector<UnitProperties::value_type>{
           {"Result", "timeout"},
           {"Result", "signal"},
           {"SubState", "stop"},
           {"MainPID", "8"},
           {"ExecCondition", guard()},
           {"ExecStart", command("up", "143")},
           {"ExecStart",
            "{ path=x ; argv[]=up ; ignore_errors=no ; code=killed ; status=15/TERM }"},
           {"ExecStop", command("down", "1") + recorder()}}) {
    EXPECT_FALSE(permits({it})) << it.first << "=" << it.second;
  }
}

TEST(SkippedStop, is_not_needed_if_the_first_start_command_could_not_be_executed) {
  const std::string missing = command("up", "203/EXEC");
  EXPECT_TRUE(has_started_nothing({{"ExecStart", missing}}));
  EXPECT_TRUE(has_started_nothing({{"ExecStartPre", missing}, {"ExecStart", command("up")}}));
  for (const UnitProperties& it : std::vector<UnitProperties>{
           {{"ExecStart", command("up", "1")}},
           {{"ExecStart", command("up", "0") + missing}},
           {{"ExecStart", command("up", "203", true) + command("up", "1")}},
           {{"ExecStartPre", command("up", "0")}, {"ExecStart", missing}},
           {{"ExecStart", missing}, {"ExecStartPost", command("up", "0")}}}) {
    EXPECT_FALSE(has_started_nothing(it)) << testing::PrintToString(it);
  }
}

TEST(SkippedStop, is_run_only_if_it_needs_no_user_variable_or_sandbox) {
  using Commands = std::vector<std::vector<std::string>>;
  const auto commands_for = [](const std::string& shown, const std::string& lines) {
    return repeatable_stop_commands(
        unit_with({{"ExecStop", command(shown) + recorder()}}),
        "# /web.service\n[Unit]\nDescription=Web\n[Service]\nExecStart=up \\\n  --a=b\n" + lines +
            "\n[Install]\nWantedBy=multi-user.target\n");
  };
  EXPECT_EQ(commands_for("down web", "User=root\nExecStop = -down %N"),
            (Commands{{"down", "web"}}));
  EXPECT_EQ(commands_for("sh -c a; b", "ExecStop=sh -c 'a; b'"), (Commands{{"sh", "-c", "a; b"}}));
  EXPECT_EQ(commands_for("sh -c a web", "ExecStop=sh -c 'a %N'"), Commands{});
  EXPECT_EQ(commands_for("down $PID", "ExecStop=down $PID"), Commands{});
  EXPECT_EQ(commands_for("other", "ExecStop=@down other"), Commands{});
  for (const std::string it :
       {"User=rooted", "DynamicUser=yes", "PrivateTmp=yes", "RootDirectory=/a"})
    EXPECT_EQ(commands_for("down", it + "\nExecStop=down"), Commands{}) << it;
  EXPECT_EQ(repeatable_stop_commands(unit_with({}), ""), Commands{});
}

TEST(SkippedStop, is_not_run_if_the_units_files_have_changed_since_systemd_read_them) {
  constexpr std::string_view files = "[Service]\nExecStop=down\n";
  UnitProperties unit = unit_with({{"ExecStop", command("down") + recorder()}});
  EXPECT_FALSE(repeatable_stop_commands(unit, files).empty());
  unit["NeedDaemonReload"] = "yes";
  EXPECT_TRUE(repeatable_stop_commands(unit, files).empty());
}

TEST(DropIn, guesses_the_main_process_only_of_an_init_script_that_ends_with_its_daemon) {
  UnitProperties unit{{"Type", "forking"}, {"RemainAfterExit", "no"}};
  EXPECT_FALSE(needs_main_pid(unit));
  unit["SourcePath"] = "/etc/init.d/web";
  EXPECT_TRUE(needs_main_pid(unit));
  unit["RemainAfterExit"] = "yes";
  EXPECT_FALSE(needs_main_pid(unit));
  for (const UnitKind it : {UnitKind::ordinary, UnitKind::oneshot, UnitKind::daemon})
    EXPECT_EQ(drop_in_text("/ddg", "web", {}, it).contains("GuessMainPID=yes"),
              it == UnitKind::daemon);
}

TEST(UnitReport, shows_a_crash_before_the_unit_has_stopped_unless_someone_has_asked_for_that) {
  const auto has_failed = [](UnitProperties unit, std::string_view job = "") {
    unit.insert({{"ActiveState", "deactivating"},
                 {"SubState", "stop-sigterm"},
                 {"Result", "signal"},
                 {"ExecMainCode", "2"},
                 {"ExecMainStatus", "9"}});
    if (!job.empty()) unit["Job"] = "7";
    return has_failed_unasked(unit, job);
  };
  EXPECT_TRUE(has_failed({}));
  EXPECT_TRUE(has_failed({}, "start running"));
  EXPECT_FALSE(has_failed({}, "stop running"));
  EXPECT_FALSE(has_failed({}, "restart running"));
  EXPECT_FALSE(has_failed({{"ActiveState", "failed"}}, "start waiting"));
  EXPECT_FALSE(has_failed({{"Result", "success"}}));
  EXPECT_FALSE(has_failed({{"ExecMainStatus", "15"}}));
}

TEST(Guard, blocks_a_start_with_an_exit_status_that_the_unit_does_not_treat_as_success) {
  const auto listing = [](const std::string& list) {
    return unit_with({{"SuccessExitStatus", list}});
  };
  EXPECT_EQ(refusal_status(listing("143")), ExitStatus{1});
  EXPECT_EQ(refusal_status(listing("0 1 2 12")), ExitStatus{3});
  EXPECT_EQ(failure_status(listing("1")), ExitStatus{255});
  EXPECT_EQ(failure_status(listing("255 KILL")), (ExitStatus{SIGUSR1, true}));
  std::string all = "KILL USR1 USR2 ALRM";
  for (int code = 1; code < 255; ++code) all += " " + std::to_string(code);
  EXPECT_EQ(refusal_status(listing(all)), ExitStatus{255});
  EXPECT_TRUE(why_guard_is_inactive(listing(all + " 255")).contains("its SuccessExitStatus="));
}

TEST(DropIn, commands_are_not_confused_with_the_units_own_similar_commands) {
  EXPECT_TRUE(has_guard(unit_with({})));
  for (const char* const words : {"/opt/app/unit-guard", "check --name web unit-guard"}) {
    EXPECT_FALSE(has_guard(unit_with({{"ExecCondition", command(words)}}))) << words;
  }
  const UnitProperties unit = unit_with({{"ExecStop", command("appctl --record-stop")}});
  EXPECT_FALSE(has_recorder(unit));
  EXPECT_TRUE(has_stop_command(unit));
}

TEST(DropIn, override_is_reported_with_the_directive_and_the_file) {
  EXPECT_EQ(why_drop_in_is_overridden(unit_with({{"SuccessExitStatus", "1"}})), "");
  EXPECT_EQ(why_drop_in_is_overridden(unit_with({{"ExecStop", command("down")}})), "");
  const std::vector<std::pair<std::string, std::string>> settings{
      {"ExecCondition", command("true")},
      {"RefuseManualStop", "yes"},
      {"CollectMode", "inactive-or-failed"},
      {"ExecStop", command("down", "", true)}};
  for (const auto& [key, value] : settings) {
    const std::string why =
        why_drop_in_is_overridden(unit_with({{key, value}, {"DropInPaths", "/a.conf /zzz.conf"}}));
    EXPECT_TRUE(why.contains("/zzz.conf, overrides the " + key + "=")) << why;
  }
}

}  // namespace
}  // namespace duckduckgoose::systemd
