#include "membership/address_book.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "membership/bootstrap.hpp"
#include "membership/profile.hpp"

namespace duckduckgoose::membership {

namespace {

constexpr int promises_until_ended = 10;
constexpr std::size_t digits_in_name = 8;

bool is_in(const std::vector<NodeId>& ids, NodeId id) {
  return std::ranges::find(ids, id) != ids.end();
}

/// Host names are case-insensitive (RFC 4343).
bool is_same(std::string_view one, std::string_view other) {
  const auto small = [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  };
  return std::ranges::equal(one, other, {}, small, small);
}

}  // namespace

AddressBook::AddressBook(const Record& mine, const std::string& address,
                         std::vector<std::string> join)
    : me_{mine.node.id} {
  set_own_address(address);
  set_configuration(mine.config);
  addresses_to_save_.assign(mine.addresses.begin(), mine.addresses.end());  // exactly as on disk
  for (std::string& it : join)
    hints_.push_back({.address = std::move(it), .is_join_address = true});
  for (const std::string& it : mine.addresses) {
    if (std::ranges::find(hints_, it, &Hint::address) == hints_.end()) {
      hints_.push_back({.address = it});
    }
  }
}

void AddressBook::set_own_address(const std::string& address) {
  address_ = address;
  is_address_disputed_ = false;
  set_entry(me_, address);
}

Configuration AddressBook::set_configuration(const Configuration& config) {
  Configuration before = std::exchange(config_, config);
  for (const Member& voter : config_.members) {
    if (std::ranges::find(before.members, voter) == before.members.end()) {
      record_address(voter.id, voter.address);
    }
  }
  for (auto& [id, node] : nodes_) {
    if (!config_.has(id)) node.is_displaced = node.is_lost_to_outsider = false;
  }
  save_voters();
  return before;
}

AddressBook::NodeEntry AddressBook::on_hello(NodeId id, const std::string& address) {
  const NodeEntry* const known = find(id);
  NodeEntry before = known != nullptr ? *known : NodeEntry{};
  record_address(id, address);
  const auto node = nodes_.find(id);
  if (node != nodes_.end()) node->second.is_displaced = node->second.is_lost_to_outsider = false;
  return before;
}

/// A previously unknown node keeps its entry, so that the log can still refer to it by address.
void AddressBook::on_refused(NodeId id, const NodeEntry& before) {
  set_entry(id, before.address);
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) return;
  node->second.is_displaced = before.is_displaced;
  node->second.is_lost_to_outsider = before.is_lost_to_outsider;
}

void AddressBook::record_address(NodeId id, const std::string& address) {
  if (id != me_ && is_same(address, address_)) is_address_disputed_ = true;
  set_entry(id, address);
}

void AddressBook::set_entry(NodeId id, const std::string& address) {
  if (address.empty()) return;
  if (!nodes_.contains(id)) evict_if_full();
  NodeEntry& node = nodes_[id];
  node.address = address;
  node.sequence = ++last_sequence_;
}

void AddressBook::evict_if_full() {
  if (nodes_.size() < nodes_max) return;
  auto oldest = nodes_.end();
  for (auto it = nodes_.begin(); it != nodes_.end(); ++it) {
    const bool is_older = oldest == nodes_.end() || it->second.sequence < oldest->second.sequence;
    if (!config_.has(it->first) && is_older) oldest = it;
  }
  nodes_.erase(oldest);
}

void AddressBook::set_endpoints(NodeId id, std::vector<std::string> endpoints) {
  const auto node = nodes_.find(id);
  if (node != nodes_.end()) node->second.endpoints = std::move(endpoints);
}

bool AddressBook::on_introduction(const std::string& address) {
  const auto is_introduced = [](const Hint& it) { return it.introduced_stamp.has_value(); };
  const auto before = std::ranges::find_if(
      hints_, [&](const Hint& it) { return is_introduced(it) && it.address == address; });
  if (before != hints_.end()) {
    before->introduced_stamp = config_.stamp;
    return false;
  }
  const auto oldest = std::ranges::find_if(hints_, is_introduced);
  const auto introductions = static_cast<std::size_t>(hints_.end() - oldest);
  if (introductions == addresses_max) hints_.erase(oldest);
  hints_.push_back({.address = address, .introduced_stamp = config_.stamp});
  return true;
}

bool AddressBook::on_dial_result(const DialResult& answer, ClusterId ours, bool is_connected) {
  const NodeId voter = answer.dialled;
  const bool is_displaced = !is_connected && is_gone(voter, ours, answer.responder, answer.cluster);
  const auto node = nodes_.find(voter);
  if (node != nodes_.end()) {
    node->second.is_displaced = is_displaced;
    node->second.is_lost_to_outsider =
        is_displaced && is_lost_to_outsider(voter, ours, answer.responder, answer.cluster);
  }
  return is_displaced;
}

void AddressBook::on_verified(NodeId id, const std::string& address,
                              const std::vector<NodeId>& reached) {
  for (const Member& voter : config_.members) {
    const bool was_there = voter.id != id && voter.address == address;
    if (was_there && !is_in(reached, voter.id)) nodes_[voter.id].is_displaced = true;
  }
}

std::vector<DialTarget> AddressBook::dial_targets(const DialInputs& now) {
  std::vector<DialTarget> goals;
  bool all_linked = true;
  bool any_linked = false;
  for (const Member& voter : config_.members) {
    if (voter.id == me_) continue;
    goals.push_back({voter.address, voter.id});
    const bool is_linked = is_in(now.linked, voter.id);
    all_linked = all_linked && is_linked;
    any_linked = any_linked || is_linked;
  }
  if (is_address_disputed_) goals.push_back({.address = address_});
  // If a different node responds at a voter's address, dial that node as well.
  const auto is_expected = [&](const DialTarget& goal, const std::string& address) {
    return is_same(goal.address, address) && (!goal.id || !is_displaced(*goal.id));
  };
  // Introductions can include the numeric address of a voter that is already connected. Dialling
  // that address would only replace the existing connection, in the middle of an election.
  const auto leads_to_linked = [&](const std::string& address) {
    return std::ranges::any_of(now.reached, [&](NodeId it) { return endpoint_of(it) == address; });
  };
  const auto add = [&](const std::string& address, bool had_voter = false) {
    const bool is_known =
        leads_to_linked(address) || std::ranges::any_of(goals, [&](const DialTarget& goal) {
          return is_expected(goal, address);
        });
    const bool is_of_use = !address.empty() && !is_same(address, address_) && !is_known;
    if (is_of_use) goals.push_back({address, std::nullopt, had_voter});
  };
  if (now.must_dial_join) {
    for (const Hint& it : hints_) {
      if (it.is_join_address) add(it.address);
    }
  }
  // Suppose that n4, a non-voter, is connected to all the voters it knows of but still has no
  // goose. Either a connection is dead, or n5 has since become a voter and is the leader.
  if (all_linked && !now.is_leaderless) {
    std::erase_if(hints_, [&](const Hint& it) {
      return it.introduced_stamp && *it.introduced_stamp < config_.stamp;
    });
    return goals;
  }
  for (const Member& voter : config_.members) {
    if (!is_in(now.linked, voter.id)) add(endpoint_of(voter), true);
  }
  for (const Hint& it : hints_) add(it.address);
  if (!any_linked) {
    for (const std::string& address : addresses_to_save_) add(address);
  }
  return goals;
}

/// After a power outage, all nodes might come back at different addresses. The peer might then know
/// only this node, or this node might be the only one that knows the peer.
std::vector<Introduction> AddressBook::introductions(NodeId id, const std::string& address,
                                                     const std::vector<NodeId>& linked) const {
  std::vector<Introduction> all;
  for (const Member& voter : config_.members) {
    if (voter.id == id || voter.id == me_) continue;
    all.push_back({id, address_of(voter.id)});
    // The peer might be unable to resolve the voter's host name.
    if (std::string place = endpoint_of(voter); !place.empty())
      all.push_back({id, std::move(place)});
  }
  const Member* const voter = config_.find(id);
  if (voter == nullptr || address.empty()) return all;
  std::string moved_to = address;
  if (voter->address == address) {
    // The voter was configured with a numeric address, and its machine's address has since changed.
    if (has_host_name(address)) return all;
    moved_to = endpoint_of(id);
  }
  if (moved_to.empty() || moved_to == voter->address) return all;
  for (const NodeId to : linked) {
    if (to != id) all.push_back({to, moved_to});
  }
  return all;
}

bool AddressBook::is_displaced(NodeId voter) const {
  const NodeEntry* const node = find(voter);
  return node != nullptr && node->is_displaced;
}

std::vector<NodeId> AddressBook::displaced() const {
  std::vector<NodeId> all;
  for (const Member& voter : config_.members) {
    if (is_displaced(voter.id)) all.push_back(voter.id);
  }
  return all;
}

bool AddressBook::has_cluster_ended(const Record& record, bool has_leader, Instant now) {
  std::vector<NodeId> lost = displaced();
  std::erase(lost, me_);
  const bool seems_ended = can_never_have_leader(record, lost);
  std::erase_if(lost, [this](NodeId it) { return !find(it)->is_lost_to_outsider; });
  if (can_never_have_leader(record, lost)) return true;
  // A voter stays if it has seen an election, because the winner might need its vote. It also stays
  // if no outsider has responded, because the other voters might only be down.
  const bool may_be_needed =
      record.config.has(record.node.id) && (record.term > Term{} || lost.empty());
  if (!seems_ended || may_be_needed || has_leader) {
    all_displaced_since_.reset();
    return false;
  }
  if (!all_displaced_since_) all_displaced_since_ = now;
  return now - *all_displaced_since_ >= promises_until_ended * record.config.promise;
}

void AddressBook::save(const std::string& address) {
  const bool is_of_use = !address.empty() && address != address_;
  const bool is_new = std::ranges::find(addresses_to_save_, address) == addresses_to_save_.end();
  if (is_of_use && is_new && addresses_to_save_.size() < addresses_max)
    addresses_to_save_.push_back(address);
}

void AddressBook::save_voters() {
  for (const Member& voter : config_.members) {
    if (voter.id != me_) save(voter.address);
  }
}

void AddressBook::choose_addresses(const std::vector<NodeId>& linked) {
  addresses_to_save_.clear();
  save_voters();
  for (const Member& voter : config_.members) save(endpoint_of(voter));
  for (const NodeId id : linked) save(address_of(id));
}

const AddressBook::NodeEntry* AddressBook::find(NodeId id) const {
  const auto node = nodes_.find(id);
  return node == nodes_.end() ? nullptr : &node->second;
}

std::string AddressBook::name_of(NodeId id) const {
  const NodeEntry* const node = find(id);
  return node != nullptr ? node->address : to_text(id).substr(0, digits_in_name);
}

std::string AddressBook::address_of(NodeId id) const {
  const NodeEntry* const node = find(id);
  return node != nullptr ? node->address : std::string{};
}

std::vector<std::string> AddressBook::endpoints_of(NodeId id) const {
  const NodeEntry* const node = find(id);
  return node != nullptr ? node->endpoints : std::vector<std::string>{};
}

std::string AddressBook::endpoint_of(NodeId id) const {
  const std::vector<std::string> endpoints = endpoints_of(id);
  return endpoints.empty() ? std::string{} : endpoints.front();
}

std::string AddressBook::endpoint_of(const Member& voter) const {
  const bool is_of_use = voter.id != me_ && has_host_name(voter.address);
  return is_of_use ? endpoint_of(voter.id) : std::string{};
}

}  // namespace duckduckgoose::membership
