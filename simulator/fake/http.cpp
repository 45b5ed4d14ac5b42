#include "fake/http.hpp"

#include <utility>

#include "fake/server_impl.hpp"

namespace duckduckgoose::fake {

namespace {

/// The client side of a request.
struct Asked {
  Question question;
  Instant end;
  std::function<void(std::optional<net::Response>)> done;  ///< Empty once called.

  void finish(std::optional<net::Response> answer) {
    if (const auto call = std::exchange(done, nullptr)) call(std::move(answer));
  }
};

/// The node's side of a request.
class Session final : public net::Responder::Sink {
 public:
  Session(const std::shared_ptr<net::Server::Impl>& server, std::shared_ptr<Asked> asked)
      : server_{server}, process_{server->process}, asked_{std::move(asked)} {}

  void count_as(std::string_view path) override { path_ = path; }

  void answer(std::uint64_t /*request*/, net::Response answer) override {
    World& world = World::the();
    if (!world.lives(process_)) return;  // dead process, whose objects are being destroyed
    answer = true_now(std::move(answer));
    if (const auto server = server_.lock()) {
      ++server->response_counts[{path_, answer.status}];
      server->loop.post([server] { server->look_whether_done(); });
    }
    const Question& it = asked_->question;
    world.carry(it.to, it.from, asked_->end,
                [asked = asked_, answer = std::move(answer)]() mutable {
                  asked->finish(std::move(answer));
                });
  }

  // For streaming responses, which no simulated client reads.
  net::ResponseStream::SendResult send(std::string_view /*text*/) override {
    return net::ResponseStream::SendResult::closed;
  }
  void end() override {}

 private:
  /// Like the real session, rebuilds a response that has become stale by the time it is sent.
  [[nodiscard]] static net::Response true_now(net::Response answer) {
    constexpr int refreshes_max = 3;
    for (int i = 0; answer.valid_until && net::Loop::now() >= *answer.valid_until; ++i) {
      if (!answer.refresh || i == refreshes_max) {
        return net::problem_response(503, "too_slow",
                                     "The response became stale before it was sent",
                                     "The lease expired before it could be sent. Try again.");
      }
      const auto refresh = std::move(answer.refresh);
      answer = refresh();
    }
    return answer;
  }

  std::weak_ptr<net::Server::Impl> server_;
  ProcessId process_;
  std::shared_ptr<Asked> asked_;
  std::string_view path_ = net::Server::other_path;
};

void arrive(const std::shared_ptr<Asked>& asked) {
  const Question& it = asked->question;
  World& world = World::the();
  const auto& listeners = world.machine(it.to).listeners;
  const auto found = listeners.find(it.port);
  const auto server = found == listeners.end() ? nullptr : found->second.lock();
  if (!server || !server->is_reached_from(it.from)) {
    return world.carry(it.to, it.from, asked->end, [asked] { asked->finish(std::nullopt); });
  }
  world.call(server->process, [server, asked] {
    if (!server->handler) return;
    const Question& question = asked->question;
    const auto session = std::make_shared<Session>(server, asked);
    server->busy.push_back(session);
    server->handler({.method = question.method,
                     .target = question.target,
                     .body = question.body,
                     .remote = World::the().machine(question.from).address + ":50000",
                     .from_loopback = question.from == question.to,
                     .on_loopback = question.from == question.to},
                    net::Responder{session, 1});
  });
}

}  // namespace

void ask(const Question& question, Duration limit,
         std::function<void(std::optional<net::Response>)> done) {
  World& world = World::the();
  const auto asked = std::make_shared<Asked>(question, world.now() + limit, std::move(done));
  world.call_at(asked->end, 0, [asked] { asked->finish(std::nullopt); });
  world.carry(question.from, question.to, asked->end, [asked] { arrive(asked); });
}

}  // namespace duckduckgoose::fake
