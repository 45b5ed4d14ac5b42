#include "net/probe_response.hpp"

#include <gtest/gtest.h>

#include <string>

namespace duckduckgoose::net {
namespace {

/// Returns "200 done", "200 waiting", "waiting" or "invalid", and checks that the result does not
/// depend on how the bytes are split.
std::string probe_state_after(std::string_view bytes) {
  const auto in_pieces_of = [bytes](std::size_t size) -> std::string {
    ProbeResponse response;
    for (std::size_t at = 0; at < bytes.size(); at += size) {
      if (!response.feed(bytes.substr(at, size))) return "invalid";
    }
    const auto status = response.status();
    return (status ? std::to_string(*status) + " " : "") +
           (response.is_done() ? "done" : "waiting");
  };
  EXPECT_EQ(in_pieces_of(1), in_pieces_of(bytes.size()));
  return in_pieces_of(1);
}

TEST(ProbeResponse, skips_interim_responses_and_reports_the_final_status) {
  EXPECT_EQ(probe_state_after("HTTP/1.1 200"), "waiting");
  EXPECT_EQ(probe_state_after("HTTP/1.0 503 "), "503 waiting");
  EXPECT_EQ(probe_state_after("HTTP/1.1 103 Hints\r\nLink: x\r\n\r\n"), "waiting");
  EXPECT_EQ(probe_state_after("HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 301\r\n"), "301 waiting");
  EXPECT_EQ(probe_state_after("HTTP/1.1 101 Switching\r\n"), "101 waiting");
}

TEST(ProbeResponse, is_invalid_without_a_status_line) {
  for (const char* const bytes : {"SSH-2.0-200 OpenSSH\r\n", "HTTP/1.1 2000 OK\r\n",
                                  "HTTP/1.1 20 OK\r\n", "HTTP/1.1 -20 OK\r\n"}) {
    EXPECT_EQ(probe_state_after(bytes), "invalid") << bytes;
  }
  std::string interim;
  while (interim.size() < ProbeResponse::head_bytes_max) interim += "HTTP/1.1 100 Go\r\n\r\n";
  EXPECT_EQ(probe_state_after(interim + "HTTP/1.1 200 OK\r\n\r\n"), "invalid");
}

TEST(ProbeResponse, is_done_at_the_end_of_its_body) {
  const std::string sized = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\no";
  EXPECT_EQ(probe_state_after(sized), "200 waiting");
  EXPECT_EQ(probe_state_after(sized + "k"), "200 done");
  const std::string chunked = "HTTP/1.1 500 No\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nno\r\n";
  EXPECT_EQ(probe_state_after(chunked), "500 waiting");
  EXPECT_EQ(probe_state_after(chunked + "0\r\n\r\n"), "500 done");
  EXPECT_EQ(probe_state_after("HTTP/1.1 204 Empty\r\n\r\n"), "204 done");
}

TEST(ProbeResponse, is_done_after_ten_kilobytes_even_if_it_is_malformed) {
  for (const std::string header : {"A: b", "Content-Length: 99999999999", "no colon"}) {
    const std::string head = "HTTP/1.1 200 OK\r\n" + header + "\r\n\r\n";
    EXPECT_EQ(probe_state_after(head + std::string(10'000, 'x')), "200 waiting") << header;
    EXPECT_EQ(probe_state_after(head + std::string(10'240, 'x')), "200 done") << header;
  }
}

}  // namespace
}  // namespace duckduckgoose::net
