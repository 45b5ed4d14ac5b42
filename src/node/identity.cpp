#include "node/identity.hpp"

#include <utility>

#include "base/fingerprint.hpp"
#include "net/address.hpp"
#include "node/context/preflight.hpp"
#include "node/names/member_addresses.hpp"
#include "os/vip/virtual_address.hpp"
#include "wire/address.hpp"
#include "wire/ids.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

/// The name of a protocol extension.
constexpr std::string_view command_feature = "command";

/// The server's only listening IP address, without the port. Empty: it listens on several.
std::string only_place_of(const net::Server& server) {
  const std::vector<std::string> all = server.addresses();
  if (all.size() != 1) return {};
  const auto here = wire::parse_address(all.front());
  const bool is_of_use = here && !net::is_wildcard(here->host) && !here->host.contains('%');
  return is_of_use ? here->host : std::string{};
}

}  // namespace

Identity::Identity(Context& context, Engine& engine, membership::AddressBook& address_book)
    : context_{context},
      engine_{engine},
      address_book_{address_book},
      only_listen_address_{only_place_of(context.server)} {}

wire::Hello Identity::hello() const {
  const Record& mine = engine_.record();
  wire::Hello hello;
  hello.version = program_version;
  hello.cluster = mine.cluster.name;
  if (!mine.is_fresh()) hello.cluster_id = mine.cluster.id;
  hello.incarnation = engine_.raft().self();
  hello.saves = engine_.saves_on_disk();
  hello.address = context_.address;
  hello.may_lead = mine.node.may_lead;
  hello.features = features();
  if (has_reached_self_) hello.features.emplace_back(reached_self_feature);
  if (!membership::may_be_recovered(mine)) hello.features.emplace_back(not_recovered_feature);
  if (!only_listen_address_.empty())
    hello.features.push_back(std::string{listens_feature} + only_listen_address_);
  if (engine_.leadership().leader && hello.features.size() < wire::features_max)
    hello.features.emplace_back(sees_goose_feature);
  for (const std::string& ip : declared_ips_) {
    if (hello.features.size() < wire::features_max)
      hello.features.push_back(std::string{own_address_feature} + ip);
  }
  if (mine.is_fresh() && bootstrap_) {
    hello.founding = wire::Founding{.born = mine.node.born,
                                    .slots = bootstrap_->slots,
                                    .promise = bootstrap_->promise,
                                    .limits = bootstrap_->limits};
  }
  return hello;
}

/// This node's profile, encoded for the `features` of its hello.
std::vector<std::string> Identity::features() const {
  const Settings& settings = context_.settings;
  membership::Profile mine{.host = settings.host.value_or(""),
                           .priority = settings.priority,
                           .observer_only = settings.observer,
                           .is_cordoned = context_.directory.is_cordoned()};
  if (const auto& workload = settings.workload) {
    for (const os::VirtualAddress& it : workload->programs.addresses) {
      mine.work.push_back(fingerprint::make(fingerprint::vip, it.text));
    }
    mine.frees_vip = os::has_guarded_vips(workload->programs);
    if (workload->has_command()) mine.work.emplace_back(command_feature);
    if (!workload->programs.on_goose.empty()) mine.work.emplace_back("on_goose");
    if (!workload->programs.on_duck.empty()) mine.work.emplace_back("on_duck");
  }
  std::ranges::sort(mine.work);
  return membership::features_of(mine);
}

void Identity::update_profile() {
  const bool is_witness = !engine_.record().node.may_lead;
  engine_.set_profile(id(), membership::parse_profile(features(), context_.address, !is_witness));
}

wire::Welcome Identity::welcome() const {
  const Record& mine = engine_.record();
  wire::Welcome welcome{};
  welcome.cluster = mine.cluster.name;
  if (mine.is_fresh()) return welcome;
  welcome.enrolment = wire::Welcome::Enrolment{mine.cluster.id, mine.config};
  const auto leader = engine_.leadership().leader;
  const std::string address = leader ? address_book_.address_of(leader->id) : std::string{};
  if (!address.empty()) welcome.goose = wire::KnownGoose{leader->id, address};
  return welcome;
}

void Identity::certify() {
  const std::vector<std::string> hosts = own_hosts(context_);
  context_.keyring.certify(id(), hosts);
  context_.server.set_credentials(context_.keyring.credentials());
  context_.server.set_allowed_hosts(allowed_host_headers(hosts, context_.settings));
}

void Identity::set_address(const std::string& address) {
  if (address != context_.address) has_reached_self_ = false;
  context_.address = address;
  context_.log.set_node(wire::short_id(id()), address);
  address_book_.set_own_address(address);
  certify();
  update_profile();
}

/// All nodes can share the same --join list, so the list does not tell a node which entry is its
/// own. The node finds out by dialling an entry and reaching itself.
void Identity::on_join(const std::optional<std::string>& slot) {
  context_.slot = slot ? slot : saved_join_entry(engine_.record(), context_.settings);
  if (context_.slot) set_address(*context_.slot);
}

/// A new hello tells the other nodes that this node has verified its address.
bool Identity::on_self_dial(const std::string& address) {
  const std::vector<std::string>& slots = context_.settings.join;
  const bool is_slot = std::ranges::find(slots, address) != slots.end();
  if (is_slot && is_missing_slot(context_.settings, context_.address)) {
    context_.slot = address;
    set_address(address);
  }
  return address == context_.address && !std::exchange(has_reached_self_, true);
}

/// Suppose that n2's host name briefly resolved to n1's machine, so n1 reached itself there and
/// adopted that name. n1 then falls back to a numeric address until it finds its real name.
bool Identity::on_own_address_dial(NodeId who, const std::string& local) {
  address_book_.on_address_verified();
  if (who == id() || has_explicit_address(context_.settings)) return false;
  const std::string before = context_.address;
  context_.slot.reset();
  set_address(wire::to_text(wire::Address{context_.settings.listen, context_.settings.port}));
  on_local_address(local);
  context_.log.info("address",
                    "this node's address " + before + " now points to another node; advertising " +
                        context_.address +
                        " instead until this node determines which --join address is its own");
  return true;
}

void Identity::on_local_address(const std::string& local) {
  adopt_local_address(local);
  context_.link_host = wire::parse_address(local).value_or(wire::Address{}).host;
  declared_ips_.clear();
  for (const std::string& text : {local, context_.address}) {
    const auto address = wire::parse_address(text);
    const std::string ip = address ? net::canonical_ip(address->host) : "";
    if (!ip.empty() && !net::is_loopback(ip) && is_own_ip(ip)) declared_ips_.insert(ip);
  }
}

/// Asks the kernel only once for each address, because the query blocks while a network driver is
/// restarting, which is just when links have to be replaced.
bool Identity::is_own_ip(const std::string& ip) {
  constexpr std::size_t checked_ips_max = 64;
  if (checked_ips_.size() == checked_ips_max) checked_ips_.clear();
  const auto [checked, is_new] = checked_ips_.try_emplace(ip);
  if (is_new) checked->second = os::is_own_address(ip);
  return checked->second;
}

/// A node that listens on all addresses without --advertise adopts the local address of its first
/// link. It keeps that address for as long as the machine has it. Otherwise a node on two networks
/// would change its address with every link.
void Identity::adopt_local_address(const std::string& local) {
  const bool was_told =
      has_explicit_address(context_.settings) || context_.slot == std::optional{context_.address};
  const auto here = wire::parse_address(local);
  const auto now = wire::parse_address(context_.address);
  if (was_told || !here || !now || net::is_host_name(now->host)) return;
  // fe80::1%eth0 is meaningless on other machines, and a node that listens on 0.0.0.0 cannot be
  // reached over IPv6.
  const bool has_zone = here->host.contains('%');
  const bool is_six_elsewhere = here->host.contains(':') && !net::is_loopback(here->host);
  if (has_zone || (is_six_elsewhere && !context_.settings.listen.contains(':'))) return;
  const bool is_of_use = !net::is_wildcard(now->host) && !net::is_loopback(now->host);
  const bool is_worse = net::is_loopback(here->host) && !net::is_wildcard(now->host);
  const bool stays = is_worse || (is_of_use && net::is_local_ip(now->host));
  const std::string address =
      wire::to_text(wire::Address{stays ? now->host : here->host, context_.settings.port});
  if (address != context_.address) set_address(address);
}

}  // namespace duckduckgoose::node
