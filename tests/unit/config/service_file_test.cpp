#include "config/service_file.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <utility>

#include "config/values.hpp"

namespace duckduckgoose::config {
namespace {

Expected<ServiceFile> parse(std::string_view text) {
  return parse_service_file(text, "names.d/mail");
}

std::string command_in(std::string_view text) {
  const auto file = parse(text);
  return file ? file->command : "refused: " + file.error().message;
}

TEST(ServiceFile, accepts_common_ways_of_writing_the_command) {
  constexpr std::string_view meant = "/usr/bin/mailer --queue mail";
  for (const std::string_view text :
       {"CMD=/usr/bin/mailer --queue mail", "CMD = /usr/bin/mailer --queue mail\r\n",
        "# comment\n\n  export CMD=\"/usr/bin/mailer --queue mail\"\n",
        "\357\273\277cmd='/usr/bin/mailer --queue mail'",  // a byte order mark
        "CMD=/usr/bin/mailer \\\n--queue mail\n"}) {
    const std::string command = command_in(text);
    EXPECT_EQ(command.find("refused"), std::string::npos) << text << command;
    EXPECT_TRUE(command == meant || command == "/usr/bin/mailer  --queue mail") << command;
  }
}

TEST(ServiceFile, in_utf16_is_rejected_but_its_units_stay_guarded) {
  const std::string name = "utf16-" + std::to_string(getpid());
  const std::string path = testing::TempDir() + name;
  std::string text = "\xff\xfe";
  for (const char it : std::string_view{"UNIT=nginx\r\n"}) text += {it, '\0'};
  std::ofstream{path} << text;
  const auto file = read_service_file(path);
  ASSERT_FALSE(file);
  EXPECT_TRUE(file.error().message.contains("is encoded in UTF-16; convert it with `iconv "));
  EXPECT_FALSE(read_trusted_store(name, testing::TempDir()));
  EXPECT_EQ(units_in_service_file(text), std::vector<std::string>{"nginx.service"});
  std::ofstream{path} << "CMD=rm -r /srv/" << '\0' << "cache";
  EXPECT_FALSE(read_service_file(path)) << "expected a zero byte not to cut the command short";
  unlink(path.c_str());
}

TEST(ServiceFile, keeps_the_quotes_around_command_arguments) {
  EXPECT_EQ(command_in("CMD='my mailer' 'a b'"), "'my mailer' 'a b'");
  EXPECT_EQ(command_in(R"(CMD="mailer \"a b\" \$HOME")"), R"(mailer "a b" $HOME)");
  EXPECT_EQ(command_in("CMD=mailer --subject='a b'"), "mailer --subject='a b'");
  EXPECT_EQ(command_in("CMD=mailer \\\n# --loud \\\n--fast"), "mailer  --fast");
  EXPECT_EQ(parse("CMD=mailer \\\n# --loud\nDUCK_GRACE=1s")->settings.size(), 1U);
}

TEST(ServiceFile, allows_trailing_comments) {
  EXPECT_EQ(command_in("HOLD=yes # only the address"), "");
  EXPECT_EQ(command_in("CMD='worker -v'  # the loud one"), "worker -v");
  EXPECT_EQ(command_in("CMD=worker -v # the shell reads this"), "worker -v # the shell reads this");
  EXPECT_EQ(command_in("CMD='my worker' 'no #1'"), "'my worker' 'no #1'");
  EXPECT_EQ(command_in("CMD=\"worker #1\""), "worker #1");
  const auto file = parse("HOLD=yes\nDUCK_VIP=10.0.0.7@eth0 # web\nDUCK_ON_GOOSE=log '# 1'\n");
  ASSERT_TRUE(file);
  const Environment::Variables meant{{"DUCK_ON_GOOSE", "log '# 1'"}, {"DUCK_VIP", "10.0.0.7@eth0"}};
  EXPECT_EQ(file->settings, meant);
}

TEST(ServiceFile, parses_settings_alongside_the_command) {
  const auto file = parse("CMD=x\nDUCK_VIP=10.0.0.7@eth0\nduck-health = 'true'\n");
  ASSERT_TRUE(file);
  const Environment::Variables meant{{"DUCK_HEALTH", "true"}, {"DUCK_VIP", "10.0.0.7@eth0"}};
  EXPECT_EQ(file->settings, meant);
  EXPECT_TRUE(file->warnings.empty());
}

TEST(ServiceFile, warns_about_settings_that_have_no_effect) {
  const auto file = parse("CMD=x\nDUCK_JOIN=a:4001\nDUCK_VPI=1\n");
  ASSERT_TRUE(file);
  ASSERT_EQ(file->warnings.size(), 2U);
  EXPECT_EQ(file->warnings[0],
            "line 2 of names.d/mail: ignoring DUCK_JOIN: it is a node setting and has no effect on "
            "a service");
  EXPECT_TRUE(file->warnings[1].ends_with("did you mean DUCK_VIP?")) << file->warnings[1];
  EXPECT_TRUE(file->settings.empty());
}

// CMD and HOLD have no DUCK_ prefix, so users tend to omit it from other settings too.
TEST(ServiceFile, suggests_the_right_name_for_a_setting_without_its_prefix) {
  const auto warning = [](const std::string& line) {
    const auto file = parse("CMD=x\n" + line);
    EXPECT_TRUE(file && file->settings.empty() && file->warnings.size() == 1) << line;
    return file && !file->warnings.empty() ? file->warnings[0] : "";
  };
  EXPECT_EQ(
      warning("VIP=10.0.0.7@eth0"),
      "line 2 of names.d/mail: ignoring unknown setting VIP (did you mean DUCK_VIP?); to pass an "
      "environment variable to the command, set it with `systemctl edit duckduckgoose@NAME`");
  for (const auto& [line, meant] : {std::pair{"export\tvip = 10.0.0.7", "did you mean DUCK_VIP?"},
                                    {"VPI=10.0.0.7", "did you mean DUCK_VIP?"},
                                    {"on-goose=true", "did you mean DUCK_ON_GOOSE?"},
                                    {"HEALHT=true", "did you mean DUCK_HEALTH?"},
                                    {"Environment=\"DUCK_GRACE=3s\"", "did you mean DUCK_GRACE?"},
                                    {"TZ=UTC", "ignoring unknown setting TZ;"},
                                    {"  Tok3nAbCd==", "mail: ignoring this line: it is not"},
                                    {"DUCKVIP=10.0.0.7", "did you mean DUCK_VIP?"},
                                    {"DUCK_CMD=y", "did you mean CMD?"}}) {
    EXPECT_NE(warning(line).find(meant), std::string::npos) << warning(line);
  }
}

TEST(ServiceFile, warns_about_a_setting_that_is_set_twice) {
  const auto file = parse("CMD=x\nDUCK_VIP=10.0.0.7@eth0\nDUCK_VIP=10.0.0.8@eth0\n");
  ASSERT_TRUE(file);
  ASSERT_EQ(file->warnings.size(), 1U);
  EXPECT_EQ(file->warnings[0],
            "line 3 of names.d/mail: DUCK_VIP is set more than once, so the earlier value is "
            "ignored; list all values on one line, separated by commas");
  EXPECT_EQ(file->settings.at("DUCK_VIP"), "10.0.0.8@eth0");
}

// Users might copy directives such as User= from a unit file.
TEST(ServiceFile, warns_about_systemd_unit_directives) {
  const auto file = parse("CMD=x\nUser=worker\n");
  ASSERT_TRUE(file);
  ASSERT_EQ(file->warnings.size(), 1U);
  EXPECT_TRUE(file->warnings[0].ends_with("runs as the user of its systemd unit"))
      << file->warnings[0];
  const std::string refusal = command_in("ExecStart=/usr/bin/mailer\n");
  EXPECT_NE(refusal.find("does not define what to run"), std::string::npos) << refusal;
  EXPECT_NE(refusal.find("line 1 of names.d/mail: ignoring unknown setting EXECSTART"),
            std::string::npos);
}

TEST(ServiceFile, requires_either_a_command_or_hold_yes_but_not_both) {
  EXPECT_EQ(command_in("HOLD=yes"), "");
  EXPECT_EQ(command_in("HOLD=maybe"),
            "refused: line 1 of names.d/mail: invalid HOLD \"maybe\": expected yes or no");
  for (const std::string_view text : {"", "# CMD=x", "HOLD=no", "CMD=", "CMD=x\nHOLD=yes",
                                      "/usr/bin/mailer --queue=mail", "CMD: x"}) {
    const auto file = parse(text);
    ASSERT_FALSE(file) << text;
    EXPECT_EQ(file.error().exit_code, exit_code::configuration);
    EXPECT_NE(file.error().message.find("names.d/mail"), std::string::npos);
  }
}

using Units = std::vector<std::string>;

TEST(ServiceFile, accepts_a_systemd_unit) {
  for (const std::string_view text : {"UNIT=nginx", "unit = \"nginx.service\" # web\r\n",
                                      "\357\273\277export UNIT='nginx'", "UNIT=x\nUNIT=nginx"}) {
    const auto file = parse(text);
    ASSERT_TRUE(file) << text;
    EXPECT_EQ(file->units, Units{"nginx.service"}) << text;
    EXPECT_EQ(file->command, "") << text;
    EXPECT_EQ(units_in_service_file(text), Units{"nginx.service"}) << text;
  }
  EXPECT_EQ(parse("UNIT=postgresql@15-main")->units, Units{"postgresql@15-main.service"});
  for (const std::string_view text : {"UNIT=", "UNIT=,", "UNIT=../a", "UNIT=-a", "UNIT=$(a)"}) {
    EXPECT_FALSE(parse(text)) << text;
    EXPECT_EQ(units_in_service_file(text), Units{}) << text;
  }
}

TEST(ServiceFile, accepts_several_units_in_start_order) {
  const Units both{"redis.service", "app.service"};
  for (const std::string_view text : {"UNIT=redis app", "UNIT=redis,app.service # db",
                                      "UNIT=\"redis,\t app\"", "UNIT=redis \\\n app"}) {
    EXPECT_EQ(parse(text).value().units, both) << text;
    EXPECT_EQ(units_in_service_file(text), both) << text;
  }
}

TEST(ServiceFile, rejects_an_invalid_unit_but_still_lists_the_valid_ones) {
  for (const auto& [text, why] : {std::pair{"UNIT=srv.mount app", "writing to a shared disk"},
                                  {"UNIT=app,srv.automount", "writing to a shared disk"},
                                  {"UNIT=app app.service", "app.service is listed twice"},
                                  {"UNIT=../a app", "systemd services"},
                                  {"UNIT=app\t# not ssh", "systemd services"}}) {
    const auto file = parse(text);
    ASSERT_FALSE(file) << text;
    EXPECT_TRUE(file.error().message.contains(why)) << file.error().message;
    EXPECT_EQ(units_in_service_file(text), Units{"app.service"}) << text;
  }
}

TEST(ServiceFile, rejects_more_than_32_units) {
  std::string text = "UNIT=";
  for (int i = 0; i < 32; ++i) text += " app@" + std::to_string(i);
  EXPECT_TRUE(parse(text));
  EXPECT_FALSE(parse(text + " db"));
}

// Although the runner rejects such a file, systemd must not start the unit on every machine.
TEST(ServiceFile, lists_its_unit_even_if_another_line_is_invalid) {
  for (const std::string_view text : {"UNIT=nginx\nHOLD=yes", "UNIT=nginx\nCMD=x",
                                      "UNIT=nginx\nHOLD=maybe", "oops\nUNIT=nginx"}) {
    EXPECT_FALSE(parse(text)) << text;
    EXPECT_EQ(units_in_service_file(text), Units{"nginx.service"}) << text;
  }
}

TEST(ServiceFile, passes_variables_without_the_duck_prefix_to_the_store_script) {
  const auto file = parse(
      "PGHOST = db # the primary\nCMD=x\nhttps_proxy=a\nHTTPS_PROXY=b\nDUCK_GRACE=1s\n"
      "export PGPASSWORD='a # b'\nDUCK_ELECTOR=script:/pg.sh\n");
  ASSERT_TRUE(file);
  const Environment::Variables meant{
      {"HTTPS_PROXY", "b"}, {"PGHOST", "db"}, {"PGPASSWORD", "a # b"}, {"https_proxy", "a"}};
  EXPECT_EQ(file->external_store.variables, meant);
  EXPECT_EQ(file->external_store.location, "script:/pg.sh");
  EXPECT_EQ(file->settings.size(), 2U);
  EXPECT_EQ(file->warnings, std::vector<std::string>{});
  EXPECT_TRUE(parse("CMD=x\nPGHOST=db\nDUCK_ELECTOR=")->external_store.variables.empty());
}

TEST(ServiceFile, still_warns_about_mistyped_settings_with_an_external_store) {
  for (const std::string line : {"VIP=10.0.0.7@eth0", "User=worker", "DUCK_VPI=1", "DUCK_NAME=x"}) {
    const auto file = parse("CMD=x\nDUCK_ELECTOR=script:/pg.sh\n" + line);
    ASSERT_TRUE(file) << line;
    EXPECT_EQ(file->warnings.size(), 1U) << line;
  }
}

TEST(ServiceFile, limits_the_number_of_warnings) {
  std::string text = "CMD=x\n";
  for (int i = 0; i < 1000; ++i) text += "A=1\n";
  EXPECT_LT(parse(text)->warnings.size(), 110U);
}

TEST(ServiceFile, must_be_an_existing_regular_file) {
  for (const auto& [name, why] :
       {std::pair{"tmp", "not a regular file"}, {"nosuch", "No such file"}}) {
    const auto file = read_service_file_for(name, "/");
    ASSERT_FALSE(file) << name;
    EXPECT_EQ(file.error().exit_code, exit_code::configuration);
    EXPECT_NE(file.error().message.find(why), std::string::npos) << file.error().message;
  }
}

TEST(NameOfService, invalid_name_is_rejected_with_a_suggestion_or_the_naming_rule) {
  for (const char* const fine : {"mail", "mail-2", "a.b_c", "7"}) EXPECT_TRUE(check_name(fine));
  for (const char* const typed :
       {"Mail", "mail@host", "mail.service", "duckduckgoose@mail", "duckduckgoose@mail.service"}) {
    const auto checked = check_name(typed);
    ASSERT_FALSE(checked) << typed;
    EXPECT_TRUE(checked.error().message.ends_with("; use mail")) << checked.error().message;
  }
  for (const char* const typed : {"", "-mail", "mail/2", "a b", "p\xC3\xB6st"}) {
    const auto checked = check_name(typed);
    ASSERT_FALSE(checked) << typed;
    EXPECT_NE(checked.error().message.find("1 to 64 lowercase letters"), std::string::npos);
  }
}

/// The warning of a runner that has read `loaded`, if its file now contains `text`.
std::string warning_after_edit(const std::string& loaded, const std::string& text) {
  const std::string path = testing::TempDir() + "service-file-" + std::to_string(getpid());
  std::ofstream{path} << text;
  std::string warning = changed_file_warning(parse_service_file(loaded, path).value());
  unlink(path.c_str());
  EXPECT_FALSE(warning.contains("s3cret")) << warning;
  return warning;
}

TEST(ChangedServiceFile, is_not_reported_for_comments_order_or_quotes) {
  for (const char* const text : {"# reviewed\nDUCK_HEALTH = 'true'\n\nCMD=mail 'a'\nDUCK_VIP=\n",
                                 "CMD=mail 'a'  # Bob's\nDUCK_HEALTH=true # always"}) {
    EXPECT_EQ(warning_after_edit("CMD=mail 'a'\nDUCK_HEALTH=true", text), "") << text;
  }
  EXPECT_EQ(warning_after_edit("UNIT=a,b", "UNIT=a.service b # both"), "");
}

TEST(ChangedServiceFile, is_reported_for_each_kind_of_setting) {
  for (const auto& [loaded, text] :
       {std::pair{"CMD=mail", "CMD=mail s3cret"},
        {"CMD=mail ' #a'", "CMD=mail ' #b'"},
        {"CMD=mail \\ #a", "CMD=mail \\ #b"},
        {"CMD=mail", "HOLD=yes"},
        {"HOLD=yes", "HOLD=yes\nDUCK_HELTH=s3cret"},
        {"UNIT=a,b", "UNIT=b,a"},
        {"HOLD=yes\nDUCK_HEALTH=s3cret", "HOLD=yes"},
        {"HOLD=yes\nDUCK_ELECTOR=script:/a", "HOLD=yes\nDUCK_ELECTOR=script:/a\nKEY=s3cret"}}) {
    EXPECT_TRUE(warning_after_edit(loaded, text).contains("have changed")) << text;
  }
}

TEST(ChangedServiceFile, is_reported_if_it_is_invalid_or_gone) {
  for (const char* const text : {"", "HOLD=yes\ns3cret", "HOLD=yes\nDUCK_TAKEOVER_DELAY=s3cret"})
    EXPECT_TRUE(warning_after_edit("HOLD=yes", text).contains("is invalid")) << text;
  EXPECT_TRUE(
      changed_file_warning(parse("HOLD=yes").value()).starts_with("cannot read names.d/mail"));
}

}  // namespace
}  // namespace duckduckgoose::config
