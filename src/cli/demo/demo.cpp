#include "cli/commands/commands.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "cli/args/terminal.hpp"
#include "cli/demo/console.hpp"
#include "cli/demo/demo_cluster.hpp"
#include "cli/demo/demo_ui.hpp"

namespace duckduckgoose::cli {
namespace {

/// With fewer nodes only one is a voter, and no other node can become the goose.
constexpr int nodes_for_once_min = 3;

Expected<int> number_of_nodes(const Values& values) {
  const auto given = values.find(Opt::nodes);
  if (!given) return 3;
  const int min = values.has_flag(Opt::show_once) ? nodes_for_once_min : 1;
  if (const auto count = whole_number(given->text, min, demo::DemoCluster::nodes_max))
    return *count;
  return refuse_value(*given,
                      fmt::format("is no number from {} to {}{}", min, demo::DemoCluster::nodes_max,
                                  min > 1 ? ": --once kills one of the nodes" : ""));
}

}  // namespace

Expected<int> run_demo(const ParsedCommand& call) {
  const auto count = number_of_nodes(call.values);
  if (!count) return std::unexpected(count.error());
  const bool once = call.values.has_flag(Opt::show_once);
  demo::Console console{!once, Colorizer::for_output(STDOUT_FILENO, call.values.environment())};
  auto cluster = demo::DemoCluster::make();
  if (!cluster)
    return refuse(exit_code::disk, "cannot make a place for the demo: " + cluster.error());
  demo::DemoUi show{*std::move(cluster), console};
  return once ? show.once(*count) : show.live(*count);
}

}  // namespace duckduckgoose::cli
