#include "supervise/keeper/death_notice.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <vector>

#include "os/clock.hpp"

namespace duckduckgoose::keeper {
namespace {

using namespace std::chrono_literals;

constexpr const char* proof = "it is dead";
constexpr const char* thanks = "taken";

/// A listening socket on loopback that stands in for one address of a voter.
class Place {
 public:
  Place() : listener_{::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)} {
    sockaddr_in here{};
    here.sin_family = AF_INET;
    here.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof here;
    auto* const any = reinterpret_cast<sockaddr*>(&here);
    EXPECT_EQ(bind(listener_.get(), any, size), 0);
    EXPECT_EQ(listen(listener_.get(), 8), 0);
    EXPECT_EQ(getsockname(listener_.get(), any, &size), 0);
    address_.assign(reinterpret_cast<const char*>(&here), sizeof here);
  }

  [[nodiscard]] const std::string& address() const { return address_; }
  void leave() { listener_.close(); }

  /// Returns the bytes received from a client. Empty if no client has connected or sent anything.
  [[nodiscard]] std::string heard() {
    if (!caller_.is_open()) caller_ = Descriptor{accept(listener_.get(), nullptr, nullptr)};
    std::array<char, 64> bytes{};
    const ssize_t got = recv(caller_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    return got > 0 ? std::string{bytes.data(), static_cast<std::size_t>(got)} : std::string{};
  }
  void answer(const std::string& text) const {
    EXPECT_EQ(send(caller_.get(), text.data(), text.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(text.size()));
  }
  void hang_up() { caller_.close(); }

 private:
  Descriptor listener_;
  Descriptor caller_;
  std::string address_;
};

/// Builds a proof of death to send to `voters`. Each voter is given as a list of its addresses.
keeper::Proof proof_for(const std::vector<std::vector<const Place*>>& voters) {
  keeper::Proof made{.request = proof, .response = thanks, .voters = {}};
  for (const auto& places : voters) {
    auto& addresses = made.voters.emplace_back();
    for (const Place* it : places) addresses.push_back(it->address());
  }
  return made;
}

/// Waits until a socket is ready or it is time to try the next address, then resumes `notice` and
/// returns its progress.
Host::Progress resume(DeathNotice& notice) {
  std::vector<pollfd> waits;
  notice.add_poll_fds(waits);
  const Duration rest = notice.wake_at() ? *notice.wake_at() - os::now() : Duration{10s};
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(std::max(rest, Duration{0}));
  poll(waits.data(), waits.size(), static_cast<int>(ms.count()));
  return notice.resume();
}

TEST(DeathNotice, notifies_each_voter_once_if_its_first_address_responds) {
  Place first;
  Place other;
  Place second;
  DeathNotice notice;
  notice.set(proof_for({{&first, &other}, {&second}}));
  EXPECT_EQ(notice.size(), 2U);
  const Instant began = os::now();
  notice.send();
  const bool was_quick = os::now() - began < DeathNotice::timeout;
  EXPECT_EQ(first.heard(), proof);
  EXPECT_EQ(second.heard(), proof);
  first.answer(thanks);
  Host::Progress done = resume(notice);
  EXPECT_EQ(done.accepted, 1U);
  EXPECT_EQ(done.settled, 1U);
  EXPECT_FALSE(notice.wake_at());
  second.answer(thanks);
  done = resume(notice);
  EXPECT_EQ(done.accepted, 1U);
  EXPECT_EQ(done.settled, 1U);
  EXPECT_TRUE(other.heard().empty() || !was_quick);
}

TEST(DeathNotice, accepts_a_response_split_across_two_packets) {
  Place there;
  DeathNotice notice;
  notice.set(proof_for({{&there}}));
  notice.send();
  while (there.heard().empty()) EXPECT_EQ(resume(notice).settled, 0U);
  there.answer("ta");
  EXPECT_EQ(resume(notice).settled, 0U);
  there.answer("ken");
  EXPECT_EQ(resume(notice).accepted, 1U);
}

TEST(DeathNotice, tries_the_next_address_immediately_if_one_refuses_the_connection) {
  Place gone;
  Place there;
  DeathNotice notice;
  notice.set(proof_for({{&gone, &there}}));
  gone.leave();
  notice.send();
  while (there.heard().empty()) EXPECT_EQ(resume(notice).settled, 0U);
  there.answer(thanks);
  EXPECT_EQ(resume(notice).accepted, 1U);
}

TEST(DeathNotice, tries_the_next_address_in_parallel_if_one_does_not_respond) {
  Place slow;
  Place there;
  DeathNotice notice;
  notice.set(proof_for({{&slow, &there}}));
  const Instant began = os::now();
  notice.send();
  EXPECT_EQ(slow.heard(), proof);
  std::string heard;
  while ((heard = there.heard()).empty()) EXPECT_EQ(resume(notice).settled, 0U);
  EXPECT_EQ(heard, proof);
  EXPECT_GE(os::now() - began, DeathNotice::timeout);
  slow.answer(thanks);  // a late response still counts
  const Host::Progress done = resume(notice);
  EXPECT_EQ(done.accepted, 1U);
  EXPECT_EQ(done.settled, 1U);
}

TEST(DeathNotice, gives_up_on_a_voter_once_all_its_addresses_have_failed) {
  Place gone;
  Place foreign;
  DeathNotice notice;
  notice.set(proof_for({{&gone, &foreign}, {}}));
  EXPECT_EQ(notice.size(), 1U)
      << "expected only one voter to be counted, because the other has no address";
  gone.leave();
  notice.send();
  while (foreign.heard().empty()) EXPECT_EQ(resume(notice).settled, 0U);
  foreign.answer("who is dead?");
  foreign.hang_up();
  Host::Progress done;
  while (done.settled == 0) done = resume(notice);
  EXPECT_EQ(done.accepted, 0U);
  EXPECT_FALSE(notice.wake_at());
}

}  // namespace
}  // namespace duckduckgoose::keeper
