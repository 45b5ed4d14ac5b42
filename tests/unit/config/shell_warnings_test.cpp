#include "config/shell_warnings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::config {
namespace {

/// A machine that has only `curl` and /bin/app.
MachineAccess small_machine() {
  MachineAccess machine;
  machine.check_program = [](const std::string& program) -> Expected<void> {
    if (program == "curl" || program == "/bin/app") return {};
    return refuse(exit_code::not_found, "no " + program);
  };
  return machine;
}

std::string flaw_on_small_machine(std::string_view command, bool is_check = true) {
  return validate_command(command, is_check, small_machine());
}

TEST(ShellWarnings, are_not_issued_for_valid_shell_commands) {
  for (const char* command : {"",
                              ":",
                              "true",
                              "curl -f http://localhost:80/ >/dev/null",
                              "\"/bin/app\" 'a \" b'",
                              "/bin/app # it's fine",
                              "/bin/app it\\'s",
                              "/bin/app \"$(echo \"it's\")\" `echo 'a'`",
                              "A=1 B='x y' exec /bin/app",
                              "cd /srv && exec ./app",
                              "PATH=/opt/bin app",
                              "$HOME/app",
                              "~/app",
                              "[ -x /none ] && /none",
                              "curl -O x && ./x",
                              "curl || app",
                              "export PATH=/opt; app",
                              "export \"PATH=/opt:$PATH\"; app",
                              ". /etc/app; app",
                              "env -i app",
                              "f() { app; }; f",
                              "(app)",
                              "! app",
                              "URL=http://localhost curl",
                              "cat <<END\nit's\nEND",
                              "/bin/app $((1 + 2)) ${A#b}"}) {
    EXPECT_EQ(flaw_on_small_machine(command), "") << command;
  }
}

TEST(ShellWarnings, report_a_missing_program) {
  for (const char* command :
       {"/bin/ap", "/bin/ap -x >/dev/null 2>&1", "exec /bin/ap", "A=1 '/bin/ap'",
        "cd /srv && exec /bin/ap", "cd /srv; /bin/ap|cat", "set -e; /bin/ap", "true && /bin/ap",
        "curl 2>&1 | /bin/ap", "env A=1 /bin/ap", "exec 2>&1; /bin/ap"}) {
    EXPECT_EQ(flaw_on_small_machine(command), "no /bin/ap") << command;
    EXPECT_TRUE(lacks_program(command, small_machine())) << command;
  }
}

TEST(MissingProgram, is_certain_only_if_the_shell_has_nothing_else_to_run) {
  for (const char* command : {"/bin/ap && curl", "/bin/ap -g 'daemon off;'", "/bin/ap;"})
    EXPECT_TRUE(lacks_program(command, small_machine())) << command;
  for (const char* command : {"/bin/app", "/bin/ap || /bin/app", "/bin/ap; exec /bin/app",
                              "/bin/ap && curl || /bin/app", "/bin/ap 'a"})
    EXPECT_FALSE(lacks_program(command, small_machine())) << command;
}

TEST(ShellWarnings, report_an_unclosed_quote) {
  for (const char* command : {"/bin/app \"a", "/bin/app it's", "/bin/app `a", "/bin/app \"a\\\""}) {
    EXPECT_THAT(flaw_on_small_machine(command), ::testing::HasSubstr("not closed")) << command;
  }
}

TEST(ShellWarnings, report_a_mistyped_url_only_in_a_health_or_readiness_check) {
  for (const char* url : {"localhost:8080/healthz?a=1&b=2", "htp://localhost/", "http:/localhost/",
                          "http//localhost", "tcp:localhost:80", ":8080/up", "[::1]:80",
                          "localhost/healthz", "10.0.0.1/healthz", "postgres://user:secret@db"}) {
    EXPECT_THAT(flaw_on_small_machine(url), ::testing::StartsWith("it looks like a URL")) << url;
  }
  EXPECT_EQ(flaw_on_small_machine("localhost:80", false), "no localhost:80");
  EXPECT_EQ(flaw_on_small_machine("./check"), "no ./check");
}

}  // namespace
}  // namespace duckduckgoose::config
