#include "node/engine/death.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

#include "wire/ids.hpp"

namespace duckduckgoose::node {
namespace {

/// The example proof of death from docs/protocol.md: the bytes 0 to 31.
constexpr DeathProof proof = [] {
  DeathProof bytes{};
  for (std::uint8_t at = 0; at < bytes.size(); ++at) bytes[at] = at;
  return bytes;
}();

Release death_of(NodeId id) { return to_release({.id = id, .starts = 3, .proof = proof}); }

Message asking_for_a_vote(const Release& release) {
  Message message;
  message.body = VoteRequest{
      .pre = false, .asked = Term{1}, .round = Round{1}, .promise = {}, .release = release};
  return message;
}

/// True if a node accepts this release when another node relays it.
bool is_believed(const Release& release) {
  Message alone;
  alone.body = release;
  Message request = asking_for_a_vote(release);
  EXPECT_TRUE(drop_invalid_proof(request))
      << "expected the vote request to be kept even if its proof of death is invalid";
  const bool is_carried = std::get<VoteRequest>(request.body).release == release;
  EXPECT_EQ(drop_invalid_proof(alone), is_carried);
  return is_carried;
}

TEST(Death, nonce_is_the_hash_of_the_proof) {
  EXPECT_EQ(wire::hex_text(nonce_of(proof)), "630dcd2966c4336691125448bbb25b4f");
}

TEST(Death, relayed_death_notice_is_accepted_only_with_a_valid_proof) {
  const Release death = death_of(NodeId{7});
  EXPECT_TRUE(is_believed(death));

  Release forged = death;
  forged.proof.reset();
  EXPECT_FALSE(is_believed(forged));
  forged.proof = DeathProof{7};
  EXPECT_FALSE(is_believed(forged));
  forged = death;
  forged.incarnation.nonce.back() ^= 1U;
  EXPECT_FALSE(is_believed(forged));
  forged = death;
  forged.successor = NodeId{8};
  EXPECT_FALSE(is_believed(forged));
}

TEST(Death, proof_is_not_needed_for_a_handover) {
  EXPECT_TRUE(is_believed({.incarnation = {NodeId{7}, 3, {}},
                           .term = Term{5},
                           .reason = ReleaseReason::handover,
                           .successor = NodeId{8},
                           .proof = {}}));
}

}  // namespace
}  // namespace duckduckgoose::node
