#include "trust/secret.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace duckduckgoose::trust {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(Secret, round_trips_through_its_text) {
  const Secret secret = Secret::generate();
  EXPECT_EQ(secret.text().size(), 70U);
  EXPECT_EQ(Secret::parse(secret.text()), secret);
  EXPECT_NE(Secret::generate(), secret);
}

// Releases must read each other's secret files, so the encoding and key ID must never change.
TEST(Secret, has_the_same_text_encoding_and_key_id_in_every_release) {
  constexpr const char* text =
      "duckduckgoose_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaagm2d2";
  const auto zeros = Secret::parse(text);
  ASSERT_TRUE(zeros) << zeros.error();
  EXPECT_EQ(zeros->text(), text);
  EXPECT_EQ(zeros->key_id().value, 0x9811d77c8ab6b4bfU);
}

TEST(Secret, with_one_wrong_character_fails_the_checksum) {
  const std::string right = Secret::generate().text();
  for (std::size_t at = right.find('_') + 1; at < right.size(); ++at) {
    std::string wrong = right;
    wrong[at] = wrong[at] == 'a' ? 'b' : 'a';
    const auto read = Secret::parse(wrong);
    ASSERT_FALSE(read);
    EXPECT_THAT(read.error(), HasSubstr("checksum"));
  }
}

TEST(Secret, is_never_shown_in_an_error) {
  const std::string text = Secret::generate().text();
  for (const std::string& wrong :
       {text.substr(0, 60), text + "a", text.substr(14), text.substr(0, 69) + "!"}) {
    const auto read = Secret::parse(wrong);
    ASSERT_FALSE(read);
    EXPECT_THAT(read.error(), Not(HasSubstr(text.substr(20, 10))));
  }
}

TEST(Secret, derives_different_bytes_for_different_purposes) {
  const Secret secret = Secret::generate();
  std::array<std::uint8_t, 32> one{};
  std::array<std::uint8_t, 32> same{};
  std::array<std::uint8_t, 32> other{};
  secret.derive("one", one);
  secret.derive("one", same);
  secret.derive("other", other);
  EXPECT_EQ(one, same);
  EXPECT_NE(one, other);
}

TEST(Secrets, are_parsed_one_per_line_ignoring_comments_and_whitespace) {
  const Secret first = Secret::generate();
  const Secret second = Secret::generate();
  const auto secrets = Secrets::parse("# since May\n\n  " + first.text() + "\r\n" + second.text());
  ASSERT_TRUE(secrets) << secrets.error();
  EXPECT_EQ(secrets->all(), (std::vector{first, second}));
  EXPECT_EQ(secrets->key_status(first.key_id()), Secrets::KeyStatus::current);
  EXPECT_EQ(secrets->key_status(second.key_id()), Secrets::KeyStatus::old);
  EXPECT_EQ(secrets->key_status(Secret::generate().key_id()), Secrets::KeyStatus::none);
}

// A user might append a secret with `cat new >>secret`, and many tools omit the trailing newline.
TEST(Secrets, are_parsed_even_if_two_share_a_line) {
  const Secret first = Secret::generate();
  const Secret second = Secret::generate();
  const Secret third = Secret::generate();
  const auto secrets =
      Secrets::parse(first.text() + second.text() + "\n\"" + third.text() + "\"\n");
  ASSERT_TRUE(secrets) << secrets.error();
  EXPECT_EQ(secrets->all(), (std::vector{first, second, third}));
  EXPECT_EQ(Secrets::parse(first.text() + second.text().substr(0, 30)).error(),
            "is invalid: line 1 is truncated: a secret has 70 characters");
}

TEST(Secrets, are_read_from_files_that_were_saved_on_windows) {
  const Secret secret = Secret::generate();
  for (const std::string& text :
       {"\xef\xbb\xbf" + secret.text() + "\r\n", "\u201c" + secret.text() + "\u201d\u00a0"}) {
    const auto secrets = Secrets::parse(text);
    ASSERT_TRUE(secrets) << secrets.error();
    EXPECT_EQ(secrets->all(), std::vector{secret});
  }
}

TEST(Secrets, error_identifies_common_mistakes) {
  const std::string text = Secret::generate().text();
  EXPECT_THAT(Secrets::parse(text + " # since May").error(), HasSubstr("its own line"));
  EXPECT_THAT(Secrets::parse("ZHVja2R1Y2tnb29zZV9hYWFh").error(), HasSubstr("base64-encoded"));
  EXPECT_THAT(Secrets::parse("<secret>").error(), HasSubstr("placeholder"));
}

TEST(Secrets, empty_or_truncated_text_is_rejected) {
  const std::string line = Secret::generate().text() + "\n";
  EXPECT_EQ(Secrets::parse("").error(), "does not contain a secret");
  EXPECT_EQ(Secrets::parse("# nothing\n").error(), "does not contain a secret");
  EXPECT_EQ(Secrets::parse(line + line.substr(0, 30)).error(),
            "is invalid: line 2 is truncated: a secret has 70 characters");
  EXPECT_THAT(Secrets::parse(line + "hello").error(), HasSubstr("line 2 is not a secret"));
}

TEST(Secrets, more_than_16_secrets_are_rejected) {
  std::string text;
  for (std::size_t i = 0; i < Secrets::secrets_max; ++i) text += Secret::generate().text() + "\n";
  EXPECT_TRUE(Secrets::parse(text));
  EXPECT_EQ(Secrets::parse(text + Secret::generate().text()).error(),
            "contains more than 16 secrets");
}

}  // namespace
}  // namespace duckduckgoose::trust
