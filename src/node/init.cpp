#include "node/context/hosts.hpp"
#include "node/context/preflight.hpp"
#include "node/node.hpp"
#include "raft/raft.hpp"
#include "store/system_files.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node {

std::expected<std::string, ProcessExit> init(const Settings& settings) {
  if (auto fine = check(settings); !fine) return std::unexpected{fine.error()};
  if (auto fine = check_founder(settings); !fine) return std::unexpected{fine.error()};
  store::SystemFiles files;
  auto directory = store::Directory::open(files, settings.data);
  if (!directory) return std::unexpected{failure_of(directory.error())};
  auto record = load_or_make(*directory, settings);
  if (!record) return std::unexpected{record.error()};
  const std::string address = own_address(settings, settings.port, *record);

  const auto decision = decide(*record, settings, true);
  if (!decision) return std::unexpected{decision.error()};
  const std::string& name = std::get<membership::FoundAlone>(*decision).cluster;
  Raft raft{started_again(*record), {}, net::Loop::now()};
  const Effects effects = raft.step(
      net::Loop::now(),
      membership::found_alone(*record, name, address, settings.promise.value_or(promise_default)));
  if (auto saved = directory->save(*effects.persist); !saved) {
    return std::unexpected{failure_of(saved.error())};
  }
  return "founded cluster " + name + " (" + wire::to_text(raft.record().cluster.id) + ") in " +
         directory->path() + ": start this node without --join, and the others" +
         (is_loopback_address(address) ? " on this machine" : "") + " with --join " + address;
}

}  // namespace duckduckgoose::node
