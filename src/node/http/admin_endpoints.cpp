#include "node/http/admin_endpoints.hpp"

#include <utility>

#include "wire/ids.hpp"

namespace duckduckgoose::node {

void AdminEndpoints::send_to_goose(AdminRequest request, net::Responder responder) {
  forwarder_.run(std::move(request), [responder = std::move(responder)](Result result) mutable {
    responder.answer(response_of(std::move(result)));
  });
}

void AdminEndpoints::forward(const AdminHandler::Operation& operation, const net::Request& request,
                             net::Responder responder) {
  AdminRequest forwarded{std::string{operation.method}, std::string{request.path()}, request.body};
  const auto flaw = operation.prepare(forwarded, engine_.record());
  if (flaw) return responder.answer(response_of(invalid_request(flaw->reason)));
  send_to_goose(std::move(forwarded), std::move(responder));
}

void AdminEndpoints::leave(const net::Request& /*request*/, net::Responder responder) {
  send_to_goose({"DELETE", std::string{wire::members_path} + wire::to_text(engine_.id())},
                std::move(responder));
}

void AdminEndpoints::joincluster(const net::Request& request, net::Responder responder) {
  if (!request.from_loopback) {
    return responder.answer(
        net::problem_response(403, "forbidden", "Local requests only",
                              "/joincluster only accepts requests over loopback."));
  }
  const std::string address = net::percent_decode(request.path().substr(join_path.size()));
  if (const auto read = wire::parse_address(address); !read) {
    return responder.answer(response_of(invalid_request(read.error().reason)));
  }
  send_to_goose({"POST", "/members", wire::to_json(wire::InviteRequest{address})},
                std::move(responder));
}

}  // namespace duckduckgoose::node
