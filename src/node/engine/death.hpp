#pragma once

#include <string>
#include <string_view>

#include "membership/address_book.hpp"
#include "raft/configuration.hpp"
#include "raft/message.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "wire/request.hpp"

/// A keeper proves its node's death by revealing bytes that only the two of them knew. The other
/// nodes have seen only the hash of those bytes. See docs/internals/safety.md.
namespace duckduckgoose::node {

/// The hash of the proof, which the node publishes as part of its incarnation.
[[nodiscard]] Nonce nonce_of(const DeathProof& proof);

/// The complete HTTP request with which a keeper proves to a voter that `who` is dead.
[[nodiscard]] std::string death_request(const Incarnation& who, const DeathProof& proof);

/// The prefix of a voter's response to a death_request().
inline constexpr std::string_view death_ack_prefix = "HTTP/1.1 204 ";

/// Builds the message that tells a keeper how to prove the death of incarnation `mine`. It lists
/// all other voters, each with its advertised address and the numeric addresses seen on its links.
[[nodiscard]] keeper::Proof proof_for_keeper(const Configuration& config,
                                             const membership::AddressBook& address_book,
                                             const Incarnation& mine, const DeathProof& proof);

/// Converts a keeper's death report into a Release, which ends the promises made to the dead node.
/// The proof is not verified here, because only the core knows the expected hash.
[[nodiscard]] Release to_release(const wire::DeathRequest& request);

/// Strips a Release from `message` if it reports a death without a valid proof. When n2 tells n3
/// that n1 is dead, n3 must verify the proof too. Returns false if the message contained nothing
/// else and must be ignored.
[[nodiscard]] bool drop_invalid_proof(Message& message);

/// True if the message carries a proof of death. Call drop_invalid_proof() first.
[[nodiscard]] bool proves_death(const Message& message);

}  // namespace duckduckgoose::node
