#pragma once

#include <cstdint>
#include <string_view>

#include "net/http.hpp"

/// The interface through which a Responder and a ResponseStream reach their HTTP session.
namespace duckduckgoose::net {

/// The object that writes a Responder's response to the client. Session implements it.
class Responder::Sink {
 public:
  Sink() = default;
  Sink(const Sink&) = delete;
  Sink& operator=(const Sink&) = delete;
  virtual ~Sink() = default;
  /// Sets the path under which Server::response_counts() counts the response. Call it only before
  /// the handler returns, because the session might then move on to the next request.
  virtual void count_as(std::string_view path) = 0;
  virtual void answer(std::uint64_t request, Response answer) = 0;
  // For streamed responses.
  virtual ResponseStream::SendResult send(std::string_view text) = 0;
  virtual void end() = 0;
};

}  // namespace duckduckgoose::net
