#include "cli/commands/store_client.hpp"

#include <optional>
#include <utility>

namespace duckduckgoose::cli {

Expected<std::unique_ptr<StoreClient>> StoreClient::open(const ParsedCommand& call) {
  auto elector = Elector::in(call);
  if (!elector) return std::unexpected(elector.error());
  std::unique_ptr<StoreClient> client{new StoreClient{*std::move(*elector)}};
  if (const auto named = read_trusted_store(client->name())) {
    client->elector_.take_variables_of(*named);
  }
  auto settings = client->elector_.start();
  if (!settings) return std::unexpected(settings.error());
  client->machine_ = elector::word_of(settings->machine);
  client->place_ = settings->place;
  client->store_ = settings->open(
      client->loop_,
      {.say = [it = client.get()](const std::string& message) { it->trouble_ = message; },
       .on_dead = [] {}});  // each request ends in time, also then
  return client;
}

Expected<elector::ReadResult> StoreClient::read() {
  std::optional<elector::ReadResult> shown;
  store_->read([this, &shown](const std::optional<elector::ReadResult>& read_result) {
    shown = read_result;
    loop_.stop();
  });
  loop_.run();
  if (shown) return *std::move(shown);
  return refuse(exit_code::nobody, place_ + " does not answer: " + trouble_);
}

void StoreClient::swap(const elector::CompareAndSwap& swap) {
  store_->swap(swap, [this] { loop_.stop(); });
  loop_.run();
}

}  // namespace duckduckgoose::cli
