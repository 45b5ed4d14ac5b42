#include <gmock/gmock.h>

#include <regex>

#include "api_server.hpp"
#include "kubernetes/lease_client.hpp"
#include "kubernetes/lease_script.hpp"

namespace duckduckgoose::kubernetes {
namespace {

using test::ApiServer;
using testing::HasSubstr;

const std::string record =
    "holder=mail-1.4f1e9a20,token=1798030987246611,wait_ms=60000,nonce=9f3c1a7be204d856";

/// Loads a response that was recorded from a real API server (Kubernetes 1.34).
std::string recorded(const std::string& name) {
  const std::string text =
      test::text_of(DDG_SOURCE_DIR "/tests/e2e/kubernetes/answers/" + name + ".txt");
  const std::size_t body = text.find("\n\n");
  return std::regex_replace(text.substr(0, body + 2), std::regex{"\n"}, "\r\n") +
         text.substr(body + 2);
}

class Lease : public testing::Test {
 protected:
  std::expected<std::string, ApiError> read(const std::string& answer) {
    return server_.answering(answer, read_lease);
  }
  std::expected<void, ApiError> swap(const std::string& answer, const std::string& after) {
    return server_.answering(answer, [&](const ApiAccess& access, const ObjectName& lease) {
      return swap_lease(access, lease, record + ",version=315", after);
    });
  }
  /// The spec of the Lease in the last request.
  std::string written() {
    const std::string& sent = server_.request();
    return std::regex_replace(sent.substr(sent.find("\"spec\"")), std::regex{"\"renewTime.*Z"},
                              "now");
  }
  ApiServer server_;
};

TEST(LeaseName, accepts_only_valid_kubernetes_names) {
  EXPECT_EQ(parse_lease_name("kubernetes:default/mail-1.a").value().text(), "default/mail-1.a");
  EXPECT_EQ(parse_lease_name("kubernetes:mail").value().text(), "/mail");
  for (const char* const it : {"default/mail", "kubernetes:", "kubernetes:/mail",
                               "kubernetes:default/-mail", "kubernetes:a/b/c", "kubernetes:a/B"}) {
    EXPECT_FALSE(parse_lease_name(it)) << it;
  }
}

TEST_F(Lease, read_of_a_new_lease_returns_only_its_version) {
  EXPECT_THAT(*read(recorded("new")), testing::MatchesRegex("version=[0-9]+"));
  EXPECT_THAT(server_.request(),
              testing::StartsWith(
                  "GET /apis/coordination.k8s.io/v1/namespaces/default/leases/mail HTTP/1.1\r\n"));
}

TEST_F(Lease, read_returns_the_record_and_its_version) {
  EXPECT_THAT(*read(recorded("held")), testing::MatchesRegex(record + ",version=[0-9]+"));
}

TEST_F(Lease, read_reports_a_holder_set_by_another_elector_and_the_longer_ttl) {
  const std::string taken = recorded("taken");
  const std::string shown = "holder=old-elector_3b9a,token=1798030987246611,wait_ms=";
  EXPECT_THAT(*read(taken), HasSubstr(shown + "60000"));
  const std::string longer = std::regex_replace(taken, std::regex{"Seconds\":15"}, "Seconds\":90");
  EXPECT_THAT(*read(longer), HasSubstr(shown + "90000"));
  const std::string alone = std::regex_replace(taken, std::regex{"goose/record"}, "goose/rec0rd");
  EXPECT_THAT(*read(alone), HasSubstr("holder=old-elector_3b9a,token=0,wait_ms=15000"));
}

TEST_F(Lease, read_fails_if_the_lease_has_a_coordinated_election_strategy) {
  const auto answer =
      read(R"(HTTP/1.0 200 OK)"
           "\r\n\r\n"
           R"({"metadata":{"resourceVersion":"1"},"spec":{"strategy":"OldestEmulationVersion"}})");
  EXPECT_EQ(answer.error().exit_code, exit_code::configuration);
  EXPECT_THAT(answer.error().message, HasSubstr("spec.strategy is set; remove that field"));
}

TEST_F(Lease, swap_is_one_patch_conditional_on_the_resource_version) {
  ASSERT_TRUE(swap(recorded("held"), record));
  const std::string& sent = server_.request();
  EXPECT_THAT(sent, testing::StartsWith("PATCH "));
  EXPECT_THAT(sent, HasSubstr("\r\nAuthorization: Bearer secret-1\r\n"));
  EXPECT_THAT(sent, HasSubstr("\r\nContent-Type: application/merge-patch+json\r\n"));
  EXPECT_THAT(sent, HasSubstr(R"({"metadata":{"resourceVersion":"315","annotations":{)"
                              R"("duckduckgoose/record":")" +
                              record + "\"}}"));
  EXPECT_EQ(written(), R"("spec":{"holderIdentity":"mail-1.4f1e9a20","leaseDurationSeconds":60,)"
                       R"("acquireTime":"2026-12-23T13:03:07.246000Z",now"}})");
}

TEST_F(Lease, swap_clears_the_holder_identity_only_if_no_wait_remains) {
  ASSERT_TRUE(swap(recorded("held"), "holder=,token=0,wait_ms=0,nonce=1"));
  EXPECT_THAT(written(), HasSubstr(R"("holderIdentity":"","leaseDurationSeconds":1,)"));
  ASSERT_TRUE(swap(recorded("held"), "holder=,token=0,wait_ms=5001,nonce=1"));
  EXPECT_THAT(written(), HasSubstr(R"("holderIdentity":"nobody","leaseDurationSeconds":6,)"));
}

TEST_F(Lease, swap_does_not_treat_a_conflict_as_an_error) {
  EXPECT_TRUE(swap(recorded("conflict"), record));
}

TEST_F(Lease, api_errors_have_a_helpful_message_and_exit_code) {
  const auto error = [this](const std::string& name) { return read(recorded(name)).error(); };
  EXPECT_EQ(error("missing").message,
            "Lease default/mail does not exist; apply the manifest that defines it");
  EXPECT_THAT(error("forbidden").message,
              HasSubstr("this pod is not allowed to get Lease default/mail; its service account "
                        "needs a Role that grants get, watch and patch"));
  EXPECT_EQ(error("unauthorised").exit_code, exit_code::unauthorised);
  EXPECT_EQ(error("late").exit_code, exit_code::try_again);
  EXPECT_THAT(error("late").message, HasSubstr(": Timeout: request did not complete"));
}

TEST_F(Lease, read_fails_on_a_truncated_malformed_or_oversized_response) {
  const std::string held = recorded("held");
  const std::string head = "HTTP/1.0 200 OK\r\n\r\n";
  for (const std::string& answer :
       {std::string{}, held.substr(0, 20), held.substr(0, held.size() - 1), head, head + "{}",
        head + "[1]", head + held.substr(held.find('{'), 200), std::string{"hello"},
        head + std::string(5'000'000, ' ') + held.substr(held.find('{'))}) {
    const auto shown = read(answer);
    ASSERT_FALSE(shown) << answer.substr(0, 100);
    EXPECT_EQ(shown.error().exit_code, exit_code::try_again);
    EXPECT_THAT(shown.error().message, testing::StartsWith("the API server "));
  }
}

TEST_F(Lease, watch_reports_changes_until_the_server_closes_it) {
  int changes = 0;
  const ApiError end =
      server_.answering(recorded("watch"), [&](const ApiAccess& access, const ObjectName& lease) {
        return watch_lease(access, lease, [&] { ++changes; });
      });
  EXPECT_GE(changes, 1);
  EXPECT_EQ(end.exit_code, exit_code::try_again);
  EXPECT_THAT(server_.request(), HasSubstr("fieldSelector=metadata.name%3Dmail "));
}

TEST_F(Lease, rereads_the_service_account_token_for_each_request) {
  std::ofstream{server_.directory() + "/token"} << "secret-2\n";
  ASSERT_TRUE(read(recorded("held")));
  EXPECT_THAT(server_.request(), HasSubstr("Bearer secret-2\r\n"));
  std::filesystem::remove(server_.directory() + "/token");
  EXPECT_EQ(read_lease(server_.access(), {"default", "mail"}).error().exit_code,
            exit_code::configuration);
}

TEST_F(Lease, read_fails_if_the_server_certificate_does_not_verify) {
  const auto why = [this](const std::string& host) {
    return server_
        .answering(recorded("held"),
                   [&](const ApiAccess&, const ObjectName& lease) {
                     return read_lease(server_.access(host), lease);
                   })
        .error()
        .message;
  };
  EXPECT_THAT(why("localhost"),
              HasSubstr("presented a certificate that failed verification: hostname mismatch"));
  std::filesystem::copy_file(ApiServer{}.directory() + "/ca.crt", server_.directory() + "/ca.crt",
                             std::filesystem::copy_options::overwrite_existing);
  EXPECT_THAT(why("127.0.0.1"), HasSubstr("presented a certificate that failed verification: "));
}

}  // namespace
}  // namespace duckduckgoose::kubernetes
