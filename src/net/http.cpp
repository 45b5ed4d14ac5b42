#include "net/http.hpp"

#include <algorithm>
#include <charconv>

#include "net/sink.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::net {

std::optional<std::string_view> query_value(std::string_view target, std::string_view key) {
  std::string_view rest = target.substr(path_of(target).size());
  while (!rest.empty()) {
    rest.remove_prefix(1);  // '?' or '&'
    const std::string_view part = rest.substr(0, rest.find('&'));
    rest.remove_prefix(part.size());
    const auto equals = std::min(part.find('='), part.size());
    if (part.substr(0, equals) == key) return part.substr(std::min(equals + 1, part.size()));
  }
  return std::nullopt;
}

std::string percent_decode(std::string_view encoded) {
  constexpr int hex = 16;
  std::string text;
  while (!encoded.empty()) {
    const std::string_view digits = encoded.substr(1, 2);
    std::uint8_t byte = 0;
    const char* const end = digits.data() + digits.size();
    const bool is_code = encoded.front() == '%' && digits.size() == 2 &&
                         std::from_chars(digits.data(), end, byte, hex).ptr == end;
    text += is_code ? static_cast<char>(byte) : encoded.front();
    encoded.remove_prefix(is_code ? 3 : 1);
  }
  return text;
}

Response problem_response(unsigned status, std::string_view type, std::string_view title,
                          std::string_view detail) {
  return {.status = status,
          .body = wire::to_json(wire::Problem{.type = std::string{type},
                                              .title = std::string{title},
                                              .status = status,
                                              .detail = std::string{detail}}),
          .content_type = "application/problem+json"};
}

Responder::~Responder() {
  if (!sink_) return;
  answer(problem_response(503, "no_answer", "The node did not handle the request",
                          "The node dropped the request; try again."));
}

void Responder::count_as(std::string_view path) { sink_->count_as(path); }

void Responder::answer(Response answer) {
  const auto sink = std::exchange(sink_, nullptr);
  if (sink) sink->answer(request_, std::move(answer));
}

ResponseStream Responder::begin_stream(Response answer) {
  ResponseStream feed{sink_};
  answer.is_streamed = true;
  this->answer(std::move(answer));
  return feed;
}

ResponseStream::~ResponseStream() {
  if (sink_) sink_->end();
}

ResponseStream::SendResult ResponseStream::send(std::string_view text) { return sink_->send(text); }

}  // namespace duckduckgoose::net
