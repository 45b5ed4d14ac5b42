#include "net/probe_response.hpp"

#include <charconv>

namespace duckduckgoose::net {

bool ProbeResponse::feed(std::string_view bytes) {
  if (is_done_) return true;
  unread_ += bytes;
  if (!status_ && !read_status()) return false;
  if (status_) read_rest();
  return true;
}

/// Skips interim responses such as 103 Early Hints.
bool ProbeResponse::read_status() {
  constexpr std::size_t status_at = std::string_view{"HTTP/1.1 "}.size();
  constexpr std::size_t status_end = status_at + 3;
  while (unread_.size() > status_end && interim_bytes_ + status_end < head_bytes_max) {
    unsigned status = 0;
    const char* const end = unread_.data() + status_end;
    const bool is_number = std::from_chars(unread_.data() + status_at, end + 1, status).ptr == end;
    if (!unread_.starts_with("HTTP/1.") || !is_number) return false;
    if (status / 100 != 1 || status == 101) {
      status_ = status;
      return true;
    }
    const std::size_t blank_line = unread_.find("\r\n\r\n");
    if (blank_line == std::string::npos) break;
    unread_.erase(0, blank_line + 4);
    interim_bytes_ += blank_line + 4;
  }
  return interim_bytes_ + unread_.size() < head_bytes_max;
}

/// A server might ignore `Connection: close`, so detect the end of the response by parsing it.
void ProbeResponse::read_rest() {
  if (!is_malformed_) {
    const auto taken = parser_.feed(unread_);
    is_malformed_ = !taken;
    unread_.erase(0, taken.value_or(0));
  }
  is_done_ = is_malformed_ ? unread_.size() >= body_bytes_max
                           : parser_.done() || parser_.body().size() >= body_bytes_max;
}

}  // namespace duckduckgoose::net
