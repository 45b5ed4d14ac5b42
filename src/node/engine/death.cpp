#include "node/engine/death.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "net/address.hpp"
#include "trust/digest.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::node {

namespace {

/// True if the release claims that a node is dead without proving it, or if it both reports a death
/// and names a successor. A keeper never names a successor, so another node must have altered the
/// release.
bool is_false(const Release& release) {
  if (!release.is_dead()) return false;
  return !release.proof || nonce_of(*release.proof) != release.incarnation.nonce ||
         release.successor;
}

/// The numeric addresses on which a voter might be listening, most likely first. They need no DNS
/// lookup. An address in `met_at` might be only the source address of a connection, so it comes
/// first if `address` also resolves to it, and last otherwise.
std::vector<std::string> endpoints_of(const wire::Address& address,
                                      const std::vector<std::string>& met_at) {
  std::vector<std::string> places = net::sockaddrs_of(address);
  for (const std::string& it : met_at) {
    const auto met = wire::parse_address(it);
    if (!met) continue;
    for (std::string& place : net::sockaddrs_of(*met)) {
      const bool listens_there = std::erase(places, place) > 0;
      places.insert(listens_there ? places.begin() : places.end(), std::move(place));
    }
  }
  return places;
}

}  // namespace

Nonce nonce_of(const DeathProof& proof) {
  const trust::Digest digest = trust::sha256(proof);
  Nonce nonce{};
  std::ranges::copy_n(digest.begin(), nonce.size(), nonce.begin());
  return nonce;
}

std::string death_request(const Incarnation& who, const DeathProof& proof) {
  const std::string body =
      wire::to_json(wire::DeathRequest{.id = who.id, .starts = who.starts, .proof = proof});
  return fmt::format(
      "POST /death HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
      "Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{}",
      body.size(), body);
}

keeper::Proof proof_for_keeper(const Configuration& config,
                               const membership::AddressBook& address_book, const Incarnation& mine,
                               const DeathProof& proof) {
  keeper::Proof prepared{.request = death_request(mine, proof),
                         .response = std::string{death_ack_prefix},
                         .voters = {}};
  for (const Member& voter : config.members) {
    const auto address = wire::parse_address(voter.address);
    if (voter.id == mine.id || !address) continue;
    prepared.voters.push_back(endpoints_of(*address, address_book.endpoints_of(voter.id)));
  }
  return prepared;
}

Release to_release(const wire::DeathRequest& request) {
  return {.incarnation = {request.id, request.starts, nonce_of(request.proof)},
          .reason = ReleaseReason::dead,
          .proof = request.proof};
}

bool drop_invalid_proof(Message& message) {
  if (auto* const request = std::get_if<VoteRequest>(&message.body)) {
    if (request->release && is_false(*request->release)) request->release.reset();
  }
  const auto* const release = std::get_if<Release>(&message.body);
  return release == nullptr || !is_false(*release);
}

bool proves_death(const Message& message) {
  if (const auto* const request = std::get_if<VoteRequest>(&message.body)) {
    return request->release && request->release->is_dead();
  }
  const auto* const release = std::get_if<Release>(&message.body);
  return release != nullptr && release->is_dead();
}

}  // namespace duckduckgoose::node
