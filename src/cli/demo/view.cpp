#include "cli/demo/view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "cli/client/status_text.hpp"

namespace duckduckgoose::cli::demo {
namespace {

std::string name_of(const DemoNode& node) { return "node " + std::to_string(node.number); }

std::string cut_to(std::string text, std::size_t columns) {
  if (text.size() > columns) {
    text.resize(columns > 3 ? columns - 3 : 0);
    text += "...";
  }
  return text;
}

std::string state_text(const DemoNode& node) {
  switch (node.state) {
    case NodeState::running:
      return node.is_cut_off ? "cut off" : "running";
    case NodeState::stopped:
      return node.is_cut_off ? "stopped, cut off" : "stopped (SIGSTOP)";
    case NodeState::dead:
      return "dead";
  }
  std::unreachable();
}

/// True if `node` is receiving traffic from `other`. A connection stays open for a while after a
/// node is partitioned or frozen, but carries no data.
bool hears(const DemoNode& node, const DemoNode& other) {
  if (!node.status || node.is_cut_off || other.is_cut_off || other.state != NodeState::running)
    return false;
  return std::ranges::any_of(node.status->members, [&](const wire::MemberStatus& member) {
    return member.address == relay_address(other) && member.connected;
  });
}

/// One column per node: its number if it is reachable, otherwise a dot.
std::string heard_by(const DemoNode& node, std::span<const DemoNode> nodes) {
  std::string text;
  for (const DemoNode& other : nodes) {
    if (other.number == node.number) {
      text += '-';
    } else {
      text += hears(node, other) ? static_cast<char>('0' + other.number) : '.';
    }
  }
  return text;
}

Style style_of(const DemoNode& node) {
  if (node.state != NodeState::running || node.is_cut_off) return Style::red;
  return node.status && node.status->mode == wire::Mode::goose ? Style::green : Style::plain;
}

std::string role_of(const DemoNode& node) {
  if (!node.status) return "-";
  if (node.status->mode == wire::Mode::goose) return "GOOSE";
  std::string text = "duck";
  if (node.status->role && *node.status->role != wire::NodeRole::follower) {
    std::string role{wire::enum_name(*node.status->role)};
    std::ranges::replace(role, '_', '-');
    text += " (" + role + ")";
  }
  return text;
}

std::string votes_text(const wire::Status& goose) {
  const std::uint64_t voters = goose.voters.value_or(0);
  if (voters <= 1) return "the cluster has 1 voter";
  return fmt::format("{} of {} voters connected", goose.voters_connected.value_or(0), voters);
}

std::string heading(std::span<const DemoNode> nodes) {
  const DemoNode* const goose = find_goose(nodes);
  if (goose == nullptr) return "no goose";
  std::string text = "the goose is " + name_of(*goose);
  if (goose->status->term) text += ", term " + std::to_string(goose->status->term->value);
  if (goose->status->since_ms) text += ", for " + duration_text(*goose->status->since_ms);
  if (goose->status->voters && goose->status->voters_connected) {
    text += "; " + std::to_string(*goose->status->voters_connected) + " of " +
            std::to_string(*goose->status->voters) + " voters";
  }
  return text;
}

/// Why the current goose was elected, or why there is no goose. The reason comes from the goose, or
/// otherwise from a node that has noticed its loss.
std::string because(std::span<const DemoNode> nodes) {
  const DemoNode* source = find_goose(nodes);
  for (const DemoNode& node : nodes) {
    if (source == nullptr && node.status && !node.status->goose && !node.is_cut_off) source = &node;
  }
  if (source == nullptr) return {};
  return with_node_names(source->status->cause, nodes);
}

}  // namespace

std::string with_node_names(std::string text, std::span<const DemoNode> nodes) {
  for (const DemoNode& node : nodes) {
    const std::string address = relay_address(node);
    std::size_t at = 0;
    while ((at = text.find(address, at)) != std::string::npos) {
      const std::size_t end = at + address.size();
      if (end < text.size() && std::isdigit(static_cast<unsigned char>(text[end])) != 0) {
        at = end;
        continue;
      }
      text.replace(at, address.size(), name_of(node));
    }
  }
  return text;
}

const DemoNode* find_goose(std::span<const DemoNode> nodes) {
  const DemoNode* goose = nullptr;
  for (const DemoNode& node : nodes) {
    if (!node.status || node.status->mode != wire::Mode::goose) continue;
    if (goose == nullptr || node.status->term > goose->status->term) goose = &node;
  }
  return goose;
}

std::vector<std::string> node_lines(std::span<const DemoNode> nodes, int chosen,
                                    const Colorizer& paint) {
  Table table{{"  #", "ADDRESS", "ROLE", "TERM", "REACHES", "PID", "STATE"}};
  for (const DemoNode& node : nodes) {
    const Style style = style_of(node);
    const bool has_term = node.status && node.status->term;
    table.add({{.text = (node.number == chosen ? "> " : "  ") + std::to_string(node.number),
                .style = style},
               {.text = "localhost:" + std::to_string(node.port)},
               {.text = role_of(node), .style = style},
               {.text = has_term ? std::to_string(node.status->term->value) : "-"},
               {.text = heard_by(node, nodes)},
               {.text = node.state == NodeState::dead ? "-" : std::to_string(node.pid)},
               {.text = state_text(node), .style = style}});
  }
  return table.lines(paint);
}

std::vector<std::string> render_screen(std::span<const DemoNode> nodes, int chosen,
                                       std::span<const std::string> events, ScreenSize size,
                                       const Colorizer& paint) {
  const bool has_goose = find_goose(nodes) != nullptr;
  std::vector<std::string> lines;
  lines.push_back(
      paint(Style::bold, "DuckDuckGoose") + "  " +
      paint(has_goose ? Style::green : Style::red, cut_to(heading(nodes), size.columns - 15)));
  const std::string why = because(nodes);
  lines.push_back(why.empty() ? why : cut_to("because " + why, size.columns));
  lines.emplace_back();
  for (std::string& line : node_lines(nodes, chosen, paint)) lines.push_back(std::move(line));
  lines.emplace_back();
  // Leave room below the events for a blank line and the key help.
  const std::size_t used = lines.size() + 2;
  const std::size_t room = size.rows > used ? size.rows - used : 0;
  for (const std::string& event : events.last(std::min(room, events.size()))) {
    lines.push_back(cut_to(event, size.columns));
  }
  if (size.rows > lines.size() + 1) lines.resize(size.rows - 1);
  lines.push_back(paint(Style::inverse, cut_to(std::string{key_help_text}, size.columns)));
  return lines;
}

std::string ChangeNarrator::describe_election(const DemoNode& goose,
                                              std::span<const DemoNode> nodes) const {
  std::string text = name_of(goose) + " is the goose";
  if (goose.status->term) text += ", term " + std::to_string(goose.status->term->value);
  if (leaderless_time_) {
    text += fmt::format(", after {} ms without a goose",
                        *leaderless_time_ / std::chrono::milliseconds{1});
  }
  return text + ": " + with_node_names(goose.status->cause, nodes);
}

std::vector<std::string> ChangeNarrator::narrate(std::span<const DemoNode> nodes, Duration now) {
  std::vector<std::string> news;
  const DemoNode* const goose = find_goose(nodes);
  if (goose == nullptr) {
    if (goose_ != 0) {
      lost_at_ = now;
      goose_ = 0;
      has_reported_no_goose_ = false;
    }
    const std::string why = because(nodes);
    if (lost_at_ && !has_reported_no_goose_ && !why.empty()) {
      news.push_back("no goose: " + why);
      has_reported_no_goose_ = true;
    }
    return news;
  }
  const Term term = goose->status->term.value_or(Term{});
  if (goose->number != goose_ || term != term_) {
    leaderless_time_ = lost_at_ ? std::optional{now - *lost_at_} : std::nullopt;
    lost_at_.reset();
    goose_ = goose->number;
    term_ = term;
    news.push_back(describe_election(*goose, nodes));
  }
  std::string votes = votes_text(*goose->status);
  if (votes != last_voters_message_) {
    last_voters_message_ = votes;
    news.push_back(std::move(votes));
  }
  return news;
}

}  // namespace duckduckgoose::cli::demo
