#include "test_cluster.hpp"

#include <gtest/gtest.h>

#include <cstdio>
#include <optional>
#include <stdexcept>
#include <utility>

#include "fake/http.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node::testing {

namespace {

net::Method method_of(const std::string& name) {
  if (name == "GET") return net::Method::get;
  if (name == "HEAD") return net::Method::head;
  if (name == "POST") return net::Method::post;
  if (name == "DELETE") return net::Method::delete_;
  return name == "OPTIONS" ? net::Method::options : net::Method::other;
}

}  // namespace

TestCluster::TestCluster() {
  world().add_machine("10.0.0.1");
  nodes_.on_line = [this](std::size_t place, std::string_view line) { logs_[place] += line; };
}

TestCluster::~TestCluster() {
  if (!::testing::Test::HasFailure()) return;
  for (const auto& [name, place] : places_) {
    std::fprintf(stderr, "--- %s\n%s", name.c_str(), logs_[place].c_str());
  }
}

Settings TestCluster::settings(const std::string& name, const std::vector<std::string>& join) {
  Settings settings;
  settings.port = ++last_port_;
  settings.data = "/" + name;
  settings.log.level = LogLevel::debug;
  for (const std::string& it : join) {
    settings.join.push_back(places_.contains(it) ? (*this)[it].address() : it);
  }
  return settings;
}

void TestCluster::start(const std::string& name, const std::vector<std::string>& join) {
  start_as(name, settings(name, join));
}

void TestCluster::start_as(const std::string& name, Settings settings) {
  if (places_.contains(name)) {
    duck(name).settings = std::move(settings);
  } else {
    places_[name] = nodes_.add_to(machine, std::move(settings));
  }
  if (nodes_.start(places_[name])) return;
  const auto& why = ended(name);
  throw std::runtime_error{name + " did not start: " + (why ? why->message : "already running")};
}

void TestCluster::restart(const std::string& name) {
  Settings settings = duck(name).settings;
  settings.join.clear();
  start_as(name, std::move(settings));
}

ProcessExit TestCluster::why_not(Settings settings) {
  const std::size_t place = nodes_.add_to(machine, std::move(settings));
  return nodes_.start(place) ? ProcessExit{0, "expected the start to fail"} : *nodes_[place].ended;
}

void TestCluster::stop(const std::string& name) {
  begin_to_stop(name);
  EXPECT_TRUE(until([&] { return ended(name).has_value(); }))
      << "expected node " << name << " to exit after being told to stop";
}

void TestCluster::cut_off(const std::string& name, bool is_cut) {
  world().cut_off(duck(name).process(), is_cut);
}

void TestCluster::found(const std::vector<std::string>& names, std::size_t voters) {
  for (const std::string& name : names) {
    start(name, name == names.front() ? std::vector<std::string>{} : std::vector{names.front()});
  }
  const auto is_there = [&] {
    for (const std::string& name : names) {
      if (status(name).voters != voters) return false;
    }
    return agree();
  };
  // A fault could undo a configuration change that is not yet committed, so wait until a heartbeat
  // round has confirmed it.
  const bool is_founded =
      until(is_there) && ask(names.front(), "GET", "/status?confirm=quorum").status == 200;
  if (!is_founded) {
    throw std::runtime_error{"expected a confirmed goose and " + std::to_string(voters) +
                             " voters after bootstrapping"};
  }
}

std::string TestCluster::id(const std::string& name) { return wire::to_text((*this)[name].id()); }

std::vector<std::string> TestCluster::names() {
  std::vector<std::string> running;
  for (const auto& [name, place] : places_) {
    if (nodes_[place].lives()) running.push_back(name);
  }
  return running;
}

std::string TestCluster::goose() {
  std::string found;
  for (const std::string& name : names()) {
    if (status(name).mode != wire::Mode::goose) continue;
    found = found.empty() ? name : "two: " + found + " and " + name;
  }
  return found;
}

net::Response TestCluster::ask(const std::string& name, const std::string& method,
                               const std::string& target, const std::string& body) {
  std::optional<net::Response> answer;
  bool is_over = false;
  send(name, method, target, body, [&](std::optional<net::Response> got) {
    answer = std::move(got);
    is_over = true;
  });
  while (!is_over) world().run_once();
  EXPECT_TRUE(answer) << "expected node " << name << " to respond to " << method << " " << target;
  return answer.value_or(net::Response{.status = 0});
}

void TestCluster::send(const std::string& name, const std::string& method,
                       const std::string& target, const std::string& body,
                       std::function<void(std::optional<net::Response>)> on_answer) {
  fake::ask({.from = machine,
             .to = machine,
             .port = duck(name).settings.port,
             .method = method_of(method),
             .target = target,
             .body = body},
            40s, std::move(on_answer));
}

}  // namespace duckduckgoose::node::testing
