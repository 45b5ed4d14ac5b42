#pragma once

#include <string>
#include <string_view>

#include "membership/address_book.hpp"
#include "raft/configuration.hpp"
#include "raft/message.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "wire/request.hpp"

/// How the death of a node is proven: its keeper shows bytes that only the node and its keeper
/// knew. All other nodes have only heard the hash of these bytes. See docs/safety.md.
namespace duckduckgoose::node {

/// The hash of the proof, which the node sends to all others as a part of its incarnation.
[[nodiscard]] Nonce nonce_of(const DeathProof& proof);

/// The complete HTTP request by which the keeper of `who` proves to a voter that `who` is dead.
[[nodiscard]] std::string death_request(const Incarnation& who, const DeathProof& proof);

/// The answer of a voter that has read a death_request() begins with these bytes.
inline constexpr std::string_view death_was_heard = "HTTP/1.1 204 ";

/// Makes the message that tells a keeper how to prove the death of the incarnation `mine`. The
/// message lists all other voters, each with its announced address and the numeric addresses that
/// its links have shown.
[[nodiscard]] keeper::Proof proof_for_keeper(const Configuration& config,
                                             const membership::AddressBook& address_book,
                                             const Incarnation& mine, const DeathProof& proof);

/// Converts a keeper's report of a death into a Release, the message that ends the promises to the
/// dead node. The proof is not checked here, because only the core knows the hash that it must
/// have.
[[nodiscard]] Release release_by(const wire::DeathRequest& request);

/// Removes a Release from `message` if the Release reports a death without the right proof. When n2
/// tells n3 that n1 is dead, n3 must check the proof too. Returns false if the message had nothing
/// else, and must be ignored.
[[nodiscard]] bool drop_false_proof(Message& message);

/// True if the message carries the proof of a death. To be called after drop_false_proof().
[[nodiscard]] bool proves_death(const Message& message);

}  // namespace duckduckgoose::node
