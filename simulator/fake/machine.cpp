#include "datadir/fresh.hpp"
#include "datadir/system_files.hpp"
#include "fake/world.hpp"
#include "net/address.hpp"
#include "net/server.hpp"

/// What a node needs from its machine: files, random bits and its addresses.
namespace duckduckgoose {

namespace {

datadir::FakeDisk& disk() { return fake::World::the().here().disk; }

/// The process blocks while the disk is syncing.
void wait_for_disk() {
  fake::World& world = fake::World::the();
  const fake::FaultProfile& faults = world.faults;
  ++world.tally.saves;
  world.spend(faults.save_time);
  if (faults.slow_saves > 0 && world.prng.below(1000) < faults.slow_saves) {
    world.spend(world.prng.up_to(faults.slow_save_max));
  }
}

}  // namespace

std::expected<std::uint64_t, datadir::Error> datadir::random_bits() {
  return fake::World::the().prng.next();
}

bool net::is_local_ip(const std::string& host) {
  return is_loopback(host) || host == fake::World::the().here().address;
}

std::size_t net::files_for_connections() { return ServerLimits{}.connections_max; }

std::vector<std::string> net::sockaddrs_of(const wire::Address& address) {
  if (is_host_name(address.host)) return {};
  return {wire::to_text(address)};
}

namespace datadir {

Result<Handle> SystemFiles::open_directory(const std::string& path) {
  return disk().open_directory(path);
}
Result<void> SystemFiles::make_directory(const std::string& path) {
  return disk().make_directory(path);
}
Result<void> SystemFiles::remove_directory(const std::string& path) {
  return disk().remove_directory(path);
}
Result<Handle> SystemFiles::open(Handle directory, const std::string& name, Mode mode) {
  return disk().open(directory, name, mode);
}
Result<bool> SystemFiles::lock(Handle handle) { return disk().lock(handle); }
Result<std::size_t> SystemFiles::read(Handle file, std::span<char> into) {
  return disk().read(file, into);
}
Result<std::size_t> SystemFiles::write(Handle file, std::string_view text) {
  return disk().write(file, text);
}
Result<std::size_t> SystemFiles::write_at(Handle file, std::size_t offset, std::string_view text) {
  return disk().write_at(file, offset, text);
}
Result<void> SystemFiles::truncate(Handle file, std::size_t bytes) {
  return disk().truncate(file, bytes);
}
Result<void> SystemFiles::write_back(Handle /*file*/) { return {}; }
Result<void> SystemFiles::sync(Handle handle) {
  wait_for_disk();
  return disk().sync(handle);
}
Result<void> SystemFiles::sync_data(Handle file) {
  wait_for_disk();
  return disk().sync_data(file);
}
Result<Status> SystemFiles::status(Handle file) { return disk().status(file); }
Result<Status> SystemFiles::status(Handle directory, const std::string& name) {
  return disk().status(directory, name);
}
Result<void> SystemFiles::close(Handle handle) { return disk().close(handle); }
Result<void> SystemFiles::rename(Handle directory, const std::string& from, const std::string& to) {
  return disk().rename(directory, from, to);
}
Result<void> SystemFiles::remove(Handle directory, const std::string& name) {
  return disk().remove(directory, name);
}

}  // namespace datadir

}  // namespace duckduckgoose
