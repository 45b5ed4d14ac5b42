#pragma once

#include <cstdint>
#include <string_view>

#include "net/http.hpp"

/// The other end of Responder and Feed.
namespace duckduckgoose::net {

/// The receiver of an answer.
class Responder::Sink {
 public:
  Sink() = default;
  Sink(const Sink&) = delete;
  Sink& operator=(const Sink&) = delete;
  virtual ~Sink() = default;
  /// Sets the path under which the answer is counted. Call it only from the handler, because later
  /// the session may have the next request.
  virtual void count_as(std::string_view path) = 0;
  virtual void answer(std::uint64_t request, Response answer) = 0;
  // For an answer that goes on.
  virtual Feed::Sent send(std::string_view text) = 0;
  virtual void end() = 0;
};

}  // namespace duckduckgoose::net
