#include "systemd/unit_sandbox.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace duckduckgoose::systemd {
namespace {

std::string obstacle_in(const UnitProperties& unit) {
  return why_sandbox_blocks_guard(unit, "/usr/bin/duckduckgoose");
}

TEST(UnitSandbox, is_accepted_if_the_drop_in_commands_can_run_inside_it) {
  const std::vector<UnitProperties> units{
      {{"TemporaryFileSystem", "/var:ro /running /run/app"}, {"BindPaths", "/srv:/opt:rbind"}},
      {{"RootDirectory", "/jail"}, {"RootDirectoryStartOnly", "yes"}, {"Type", "oneshot"}},
      {{"RootDirectory", "/jail"}, {"BindReadOnlyPaths", "/usr:/usr:rbind -/run:/run"}},
      {{"RootDirectory", "/"}, {"Type", "oneshot"}},
      {{"TemporaryFileSystem", "/run"},
       {"BindPaths", "/run/duckduckgoose-names:/run/duckduckgoose-names:rbind"},
       {"PrivateNetwork", "yes"}}};
  for (const UnitProperties& it : units) {
    EXPECT_EQ(obstacle_in(it), "");
    EXPECT_EQ(sandbox_warning(it), "");
  }
}

TEST(UnitSandbox, that_hides_a_required_path_is_rejected_with_the_directive_and_a_fix) {
  const std::vector<std::pair<UnitProperties, std::string>> rows{
      {{{"RootDirectory", "/jail"}}, "RootDirectory= hides /usr; add RootDirectoryStartOnly=yes"},
      {{{"RootImage", "/app.raw"}}, "RootImage= hides /usr; add RootDirectoryStartOnly=yes"},
      {{{"RootDirectory", "/jail"}, {"BindPaths", "/usr:/usr"}}, "RootDirectory= hides /run/"},
      {{{"TemporaryFileSystem", "/:ro"}},
       "TemporaryFileSystem= hides /usr; add BindReadOnlyPaths=/usr "},
      {{{"TemporaryFileSystem", "/usr/lib"}}, "TemporaryFileSystem= hides /usr/lib;"},
      {{{"BindPaths", "/jail/bin:/usr/bin"}}, "add BindReadOnlyPaths=/usr/bin/duckduckgoose "},
      {{{"MountImages", "-/tools.img:/usr:root:ro"}}, "MountImages= hides /usr"},
      {{{"BindPaths", "/srv/run:/run"}, {"PrivateNetwork", "yes"}}, "BindPaths= hides /run/"},
      {{{"BindReadOnlyPaths", "/run:/run"}, {"Type", "oneshot"}},
       "BindReadOnlyPaths= write-protects /run/"},
      {{{"TemporaryFileSystem", "/run/systemd"}, {"Type", "oneshot"}}, "hides /run/systemd"}};
  for (const auto& [unit, expected] : rows) {
    EXPECT_TRUE(obstacle_in(unit).contains(expected)) << expected << ": " << obstacle_in(unit);
  }
}

TEST(UnitSandbox, that_hides_run_causes_only_a_warning_if_the_node_is_reachable) {
  const UnitProperties unit{{"TemporaryFileSystem", "/run:ro"}};
  EXPECT_EQ(obstacle_in(unit), "");
  EXPECT_TRUE(sandbox_warning(unit).contains("add BindPaths=/run/duckduckgoose-names"));
}

}  // namespace
}  // namespace duckduckgoose::systemd
