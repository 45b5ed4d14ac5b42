#pragma once

#include "node/admin/leader_forwarder.hpp"

namespace duckduckgoose::node {

/// Handles the HTTP requests that only the goose can execute, by forwarding them to it.
class AdminEndpoints {
 public:
  AdminEndpoints(const Engine& engine, LeaderForwarder& forwarder)
      : engine_{engine}, forwarder_{forwarder} {}

  /// Forwards a request for one of AdminHandler::operations(). The body is validated locally first,
  /// so an invalid request is rejected even when there is no goose.
  void forward(const AdminHandler::Operation& operation, const net::Request& request,
               net::Responder responder);
  /// POST /leave: asks the goose to remove this node.
  void leave(const net::Request& request, net::Responder responder);
  /// GET /joincluster/ADDRESS: asks the goose to invite the node at that address.
  void joincluster(const net::Request& request, net::Responder responder);

  static constexpr std::string_view join_path = "/joincluster/";

 private:
  void send_to_goose(AdminRequest request, net::Responder responder);

  const Engine& engine_;
  LeaderForwarder& forwarder_;
};

}  // namespace duckduckgoose::node
