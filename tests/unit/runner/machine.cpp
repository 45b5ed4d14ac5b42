#include "machine.hpp"

#include <gtest/gtest.h>

#include <variant>

#include "wire/runner_protocol.hpp"

namespace duckduckgoose::runner::testing {

namespace {

const std::string socket_of_node = "/run/duckduckgoose/4001.sock";

std::string words_of(const names::RunnerRequest& ask) {
  const auto* const is = ask.is == names::ClaimState::runs     ? "runs"
                         : ask.is == names::ClaimState::leaves ? "leaves"
                         : ask.is == names::ClaimState::waits  ? "waits"
                                                               : "over";
  return (ask.last_resort ? "last resort" : is) +
         (ask.token ? " " + std::to_string(ask.token->value) : "");
}

}  // namespace

Machine::Machine(const std::function<void(supervise::WorkloadSettings&)>& adapt) {
  world.programs.behaviour = [this](const fake::Program& it) {
    const auto found = behaviours.find(it.what.argv.back());
    return found == behaviours.end() ? fake::Behaviour{.runs_for = 1ms} : found->second;
  };
  cluster.on_program = [this](const fake::Program& it) {
    programs.push_back(it.what.argv.back() + (it.exit_code ? " ends" : " starts"));
    constexpr std::string_view prefix = "DUCK_";
    if (!it.exit_code) variables.clear();
    for (const std::string& variable : it.what.environment) {
      const std::size_t end = variable.find('=');
      if (!variable.starts_with(prefix)) continue;
      variables[variable.substr(prefix.size(), end - prefix.size())] = variable.substr(end + 1);
    }
  };
  cluster.keeper_delay = [] { return Duration{0}; };
  runner.on_line = [this](std::string_view line) { log += line; };
  runner.settings.workload->programs.command = {"command"};
  if (adapt) adapt(*runner.settings.workload);
  start_node();
  runner.start();
}

void Machine::start_node() {
  node_loop_ = std::make_unique<net::Loop>();
  server_ = *net::LocalServer::listen(*node_loop_, socket_of_node, [this](auto line) {
    net::LocalConnection& its = *lines_.emplace_back(std::move(line));
    its.listen(
        {.on_line = [this, &its](std::string_view text) { hear(its, text); }, .on_end = [] {}});
  });
}

void Machine::end_node() {
  lines_.clear();
  server_.reset();
  node_loop_.reset();
}

void Machine::say(const std::string& line) const {
  for (const auto& it : lines_) it->send(line);
}

void Machine::call() const { say(wire::encode_line(names::RunnerWakeup{})); }

void Machine::repeat_answer() const {
  names::RunnerResponse answer = answer_to(last_request);
  answer.lasts += world.now() - asked_at;
  say(wire::encode_line(answer));
}

void Machine::give(std::uint64_t token) {
  told.token = Token{token};
  call();
}

void Machine::revoke() {
  told.end = true;
  call();
}

void Machine::hear(net::LocalConnection& line, std::string_view text) {
  const auto it = wire::decode_runner_message(text);
  ASSERT_TRUE(it) << text;
  if (std::holds_alternative<names::RunnerHello>(*it)) {
    ++hellos;
    line.send(wire::encode_line(
        names::NodeHello{.version = "1", .id = NodeId{7}, .refused = refused, .delays = true}));
  } else if (const auto* const ask = std::get_if<names::RunnerRequest>(&*it)) {
    if (said.empty() || said.back() != words_of(*ask)) {
      said.push_back(words_of(*ask));
      reports_before.push_back(report);
    }
    last_request = *ask;
    asked_at = world.now();
    if (answers) line.send(wire::encode_line(answer_to(*ask)));
  } else if (const auto* const reported = std::get_if<names::Report>(&*it)) {
    report = *reported;
    trouble = report.trouble;
  }
}

/// Responds like a node to which the goose has granted the name. Each token starts only one turn.
names::RunnerResponse Machine::answer_to(const names::RunnerRequest& ask) const {
  const bool wants = ask.is == names::ClaimState::waits && ask.token != told.token;
  const bool has = ask.is == names::ClaimState::runs || ask.is == names::ClaimState::leaves;
  if (!told.token || !(wants || (has && ask.token == told.token))) return {.number = ask.number};
  names::RunnerResponse answer = told;
  answer.number = ask.number;
  return answer;
}

}  // namespace duckduckgoose::runner::testing
