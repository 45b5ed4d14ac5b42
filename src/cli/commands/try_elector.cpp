#include "cli/commands/commands.hpp"

#include <string>
#include <thread>

#include "cli/args/terminal.hpp"
#include "cli/commands/store_client.hpp"
#include "store/fresh.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::cli {
namespace {

/// A script that compares and writes in two steps mostly fails in one of the first five.
constexpr int races = 30;

elector::LeaseRecord new_record() {
  return {.holder = "try",
          .token = Token{net::Loop::unix_ms() * 1000},
          .nonce = store::random_bits().value_or(0)};
}

/// A machine replaces the record, and looks if it has.
struct Try {
  elector::LeaseRecord written = new_record();
  Expected<elector::ReadResult> seen{};

  Try() = default;
  Try(StoreClient& store, const std::string& version) {
    store.swap({.version = version, .record = written});
    seen = store.read();
  }
  [[nodiscard]] bool has_won() const { return seen && seen->record == written; }
};

std::unexpected<CliError> flaw(const std::string& message) {
  return refuse(exit_code::no, "the script cannot be used: " + message);
}

/// `what`: the record that stays as it is.
std::unexpected<CliError> does_not_write(const StoreClient& store, const std::string& what) {
  return flaw("`swap` does not replace " + what +
              (store.trouble().empty() ? "" : ": " + store.trouble()));
}

Expected<void> race(StoreClient& a, StoreClient& b, std::string version) {
  bool has_winner = false;
  for (int i = 0; i < races; ++i) {
    Try other;
    std::jthread thread{[&] { other = Try{b, version}; }};
    const Try mine{a, version};
    thread.join();
    if (mine.has_won() && other.has_won()) {
      return flaw(
          "two machines have replaced the same record. `swap` must compare and write in one step "
          "of the store");
    }
    const auto now = a.read();
    if (!now) return std::unexpected(now.error());
    has_winner = has_winner || now->version != version;
    version = now->version;
  }
  if (!has_winner) return does_not_write(a, "the record if two machines try it at once");
  return {};
}

Expected<std::string> try_script(StoreClient& a, StoreClient& b) {
  const auto before = a.read();
  if (!before) return std::unexpected(before.error());
  const Instant began = net::Loop::now();
  const Try first{a, before->version};
  const Duration took = net::Loop::now() - began;
  if (!first.seen) return std::unexpected(first.seen.error());
  for (const elector::ReadResult& read_result : {*before, *first.seen}) {
    if (read_result.version.empty() || read_result.record) continue;
    return flaw("`read` must print the record and nothing else, and it prints " +
                wire::quoted(read_result.version));
  }
  if (!first.has_won()) return does_not_write(a, "the record");
  // The first write may have made the record, and stores do that with another request.
  const Try second{a, first.seen->version};
  if (!second.seen) return std::unexpected(second.seen.error());
  if (!second.has_won()) return does_not_write(a, "the record that it has just written");
  for (const std::string& version : {to_text(new_record()), std::string{}}) {
    if (!Try{a, version}.has_won()) continue;
    return flaw("`swap` must replace the record only if it is still " +
                std::string{version.empty() ? "missing, when OLD is empty" : "OLD"});
  }
  if (auto good = race(a, b, second.seen->version); !good) return std::unexpected(good.error());
  return "the script can be used: in " + std::to_string(races) +
         " races of two machines none has replaced the record of the other. To write and read "
         "takes " +
         wire::format_duration(took);
}

}  // namespace

Expected<int> run_try_elector(const ParsedCommand& call) {
  const std::string& place = call.arguments.front();
  if (!place.starts_with("script:")) {
    return refuse(exit_code::usage, "this tries a script: write script:FILE");
  }
  const ParsedCommand tried{
      .command = call.command,
      .values = Values{{{Opt::elector, place}, {Opt::name, "try"}}, call.values.environment()},
      .arguments = {},
      .program = {},
      .main_words = call.main_words};
  const auto a = StoreClient::open(tried);
  if (!a) return std::unexpected(a.error());
  const auto b = StoreClient::open(tried);
  if (!b) return std::unexpected(b.error());
  const auto result = try_script(**a, **b);
  if (!result) return std::unexpected(result.error());
  print_line(*result);
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
