#include "cluster/sim_keeper.hpp"

#include <chrono>
#include <sstream>
#include <utility>

#include "fake/http.hpp"
#include "fake/loop_impl.hpp"
#include "supervise/keeper/death_notice.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr Duration told_within = std::chrono::seconds{2};

}  // namespace

SimKeeper::SimKeeper(fake::World& world, fake::MachineIndex machine, Listener listener)
    : world_{world},
      machine_{machine},
      listener_{std::move(listener)},
      loop_{world.visit(machine, [] { return std::make_unique<net::Loop>(); })},
      process_{loop_->impl().process} {
  world_.lines[line()].on_packet = [this](std::string_view packet) {
    messages_.emplace_back(packet);
    wake();
  };
  world_.programs.on_child_end[process_] = [this] { wake(); };
}

SimKeeper::~SimKeeper() {
  world_.programs.on_child_end.erase(process_);
  world_.end_process(process_);
  const auto its = world_.lines.extract(line());
  if (its.mapped().end) its.mapped().end();
}

void SimKeeper::watch(fake::ProcessId node, std::optional<os::Workload> workload) {
  world_.pair(process_, node);
  keeper_.emplace(*this, static_cast<pid_t>(node), std::move(workload));
}

void SimKeeper::node_ended(int exit_code, std::optional<int> signal) {
  node_death_ = {static_cast<pid_t>(world_.partner_of(process_)), exit_code, signal};
  wake();
}

void SimKeeper::take_signal(int number) {
  signals_.push_back(number);
  wake();
}

void SimKeeper::wake() {
  if (std::exchange(is_woken_, true)) return;
  world_.call_at(world_.now() + listener_.delay(), process_, [this] {
    is_woken_ = false;
    run_once();
  });
}

void SimKeeper::run_once() {
  if (!keeper_ || keeper_->has_ended()) return;
  keeper_->run_once();
  if (!keeper_->has_ended()) return;
  static_cast<void>(keeper_->finish());
  listener_.on_end();
}

Instant SimKeeper::now() const { return world_.machine(machine_).clock_at(world_.now()); }

std::optional<int> SimKeeper::next_signal() {
  if (signals_.empty()) return std::nullopt;
  const int number = signals_.front();
  signals_.pop_front();
  return number;
}

std::optional<std::string_view> SimKeeper::next_message() {
  if (messages_.empty()) return std::nullopt;
  message_ = std::move(messages_.front());
  messages_.pop_front();
  return message_;
}

std::optional<keeper::Host::ChildExit> SimKeeper::reap_child() {
  if (node_death_) return std::exchange(node_death_, std::nullopt);
  const auto* const child = world_.programs.ended_child(process_);
  if (child == nullptr) return std::nullopt;
  const pid_t id = child->id;
  return ChildExit{.process = id, .exit_code = *world_.programs.reap(id)};
}

void SimKeeper::notify(const keeper::FromKeeper& message) {
  const fake::World::PacketPeer& its = world_.lines.at(line());
  if (its.to_node) its.to_node(keeper::encode(message));
}

std::size_t SimKeeper::set_proof(keeper::Proof proof) {
  std::erase_if(proof.voters, [](const auto& places) { return places.empty(); });
  proof_ = std::move(proof);
  return proof_.voters.size();
}

/// Like keeper::DeathNotice, tries each voter's addresses in sequence.
void SimKeeper::start_release() {
  listener_.on_release();
  voters_.resize(proof_.voters.size());
  for (std::size_t voter = 0; voter < voters_.size(); ++voter) {
    const std::vector<std::string>& places = proof_.voters[voter];
    voters_[voter].open = places.size();
    for (std::size_t i = 0; i < places.size(); ++i) {
      const Duration delay = static_cast<int>(i) * keeper::DeathNotice::timeout;
      world_.call_at(world_.now() + delay, process_,
                     [this, voter, place = places[i]] { ask(voter, place); });
    }
  }
}

/// An address that belongs to no machine never responds.
void SimKeeper::ask(std::size_t voter, const std::string& place) {
  if (place == mailbox) {
    has_mail_ = true;
    return hear(voter, true);
  }
  for (const auto& [path, server] : world_.machine(machine_).local_servers) {
    if (place.contains(path)) return ask_here(voter, path);
  }
  const auto address = wire::parse_address(place);
  const auto machine = address ? world_.machine_at(address->host) : std::nullopt;
  if (!machine || voters_[voter].is_settled) return;
  const std::string& text = proof_.request;
  const std::size_t target = text.find(' ') + 1;
  const fake::Question question{.from = machine_,
                                .to = *machine,
                                .port = address->port,
                                .method = net::Method::post,
                                .target = text.substr(target, text.find(' ', target) - target),
                                .body = text.substr(text.find("\r\n\r\n") + 4)};
  fake::ask(question, told_within,
            [this, voter, &world = world_, process = process_](const auto& answer) {
              const unsigned status = answer ? answer->status : 0U;
              world.call(process, [this, voter, status] {
                const std::string line = "HTTP/1.1 " + std::to_string(status) + " ";
                hear(voter, line == proof_.response);
              });
            });
}

/// A runner's keeper notifies the local node.
void SimKeeper::ask_here(std::size_t voter, const std::string& path) {
  auto line = net::LocalConnection::connect(*loop_, path,
                                            {.on_line =
                                                 [this, voter](std::string_view text) {
                                                   if (text.contains(proof_.response))
                                                     hear(voter, true);
                                                 },
                                             .on_end = [this, voter] { hear(voter, false); }});
  if (!line) return hear(voter, false);
  std::istringstream request{proof_.request};
  for (std::string text; std::getline(request, text);) line->send(text);
  lines_.push_back(std::move(line));
}

void SimKeeper::hear(std::size_t voter, bool is_taken) {
  Voter& it = voters_[voter];
  --it.open;
  if (it.is_settled || (!is_taken && it.open > 0)) return;
  it.is_settled = true;
  ++told_.settled;
  if (is_taken) ++told_.accepted;
  wake();
}

void SimKeeper::wake_at(std::optional<Instant> at) {
  world_.cancel(process_, timer_);
  timer_ = {};
  if (!at) return;
  timer_ = world_.call_at(world_.machine(machine_).time_of(*at), process_, [this] { wake(); });
}

}  // namespace duckduckgoose::sim
