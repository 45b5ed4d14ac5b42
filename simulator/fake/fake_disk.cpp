#include "fake/fake_disk.hpp"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

namespace duckduckgoose::datadir {
namespace {

std::unexpected<std::error_code> error(std::errc code) {
  return std::unexpected(std::make_error_code(code));
}

std::size_t blocks_for(std::size_t bytes) {
  constexpr std::size_t block = 4096;
  return (bytes + block - 1) / block;
}

}  // namespace

void FakeDisk::Change::apply(Names& names) const {
  if (gone) names.erase(*gone);
  if (come) names[come->first] = come->second;
}

bool FakeDisk::Change::touches(const Change& other) const {
  std::set<std::string> mine;
  if (gone) mine.insert(*gone);
  if (come) mine.insert(come->first);
  return (other.gone && mine.contains(*other.gone)) ||
         (other.come && mine.contains(other.come->first));
}

FakeDisk::FakeDisk() : nodes_(1) { nodes_.front().directory = true; }

bool FakeDisk::was_hit() const {
  return fault_ && calls_.size() >= static_cast<std::size_t>(fault_->call);
}

bool FakeDisk::is_faulty_now() const {
  return fault_ && calls_.size() == static_cast<std::size_t>(fault_->call);
}

template <class Action>
auto FakeDisk::call(const std::string& name, Action action) -> decltype(action()) {
  calls_.push_back(name);
  if (off_) return error(std::errc::io_error);
  if (!is_faulty_now()) return action();
  switch (fault_->how) {
    case Fault::How::power_off:
      off_ = true;
      return error(std::errc::io_error);
    case Fault::How::error:
      return error(fault_->error);
    case Fault::How::error_behind:
      (void)action();
      return error(fault_->error);
    case Fault::How::short_write:
    case Fault::How::no_write:
      return action();
  }
  std::unreachable();
}

FakeDisk FakeDisk::after_kill() const {
  FakeDisk disk = *this;
  disk.open_.clear();
  disk.fault_.reset();
  disk.off_ = false;
  disk.calls_.clear();
  return disk;
}

/// All states in which a power failure can leave a file or directory. Each unsynced directory
/// change is either applied or not. Each unsynced file has either its old or its new contents. A
/// new file can also be empty, truncated halfway, or full length with zeros in its second half.
std::vector<FakeDisk::Node> FakeDisk::outcomes(const Node& node) const {
  std::vector<Node> all;
  if (node.directory) {
    for (std::size_t chosen = 0; chosen < std::size_t{1} << node.pending.size(); ++chosen) {
      Names names = node.durable_names;
      for (std::size_t at = 0; at < node.pending.size(); ++at) {
        if ((chosen >> at & 1U) != 0) node.pending[at].apply(names);
      }
      all.push_back({.directory = true, .names = names, .durable_names = names});
    }
    return all;
  }
  std::set<std::string> texts{node.durable};
  if (node.rewritten) {
    texts.insert(node.text);
  } else if (node.dirty) {
    const std::size_t half = node.text.size() / 2;
    texts.insert({"", node.text, node.text.substr(0, half)});
    texts.insert(node.text.substr(0, half) + std::string(node.text.size() - half, '\0'));
  }
  for (const std::string& text : texts) all.push_back({.text = text, .durable = text});
  return all;
}

/// All mixtures of the old and the new sector: the start of one combined with the end of the other.
/// Either part can also be zeros.
std::set<std::string> FakeDisk::torn(const Node& node) {
  std::set<std::string> texts;
  if (!node.rewritten) return texts;
  const std::size_t sector = std::min<std::size_t>(512, node.text.size());
  for (std::size_t at = 0; at <= sector; ++at) {
    texts.insert(node.text.substr(0, at) + node.durable.substr(at));
    texts.insert(node.durable.substr(0, at) + node.text.substr(at));
    texts.insert(std::string(at, '\0') + node.text.substr(at));
    texts.insert(node.text.substr(0, at) + std::string(sector - at, '\0') +
                 node.text.substr(sector));
  }
  texts.erase(node.text);
  texts.erase(node.durable);
  return texts;
}

std::vector<FakeDisk> FakeDisk::after_torn_sector() const {
  std::vector<FakeDisk> disks;
  for (std::size_t at = 0; at < nodes_.size(); ++at) {
    for (const std::string& text : torn(nodes_[at])) {
      disks.push_back(after_kill());
      disks.back().nodes_[at] = {.text = text, .durable = text};
    }
  }
  return disks;
}

bool FakeDisk::is_named(std::size_t node) const {
  return std::ranges::any_of(nodes_, [node](const Node& directory) {
    return std::ranges::any_of(directory.names | std::views::values,
                               [node](std::size_t it) { return it == node; });
  });
}

/// Directories come first, because the contents of an unlinked file are invisible.
std::vector<FakeDisk> FakeDisk::after_power_cut() const {
  std::vector<FakeDisk> disks{after_kill()};
  for (const bool directories : {true, false}) {
    for (std::size_t at = 0; at < nodes_.size(); ++at) {
      if (nodes_[at].directory != directories) continue;
      const std::vector<Node> choices = outcomes(nodes_[at]);
      std::vector<FakeDisk> more;
      for (const FakeDisk& disk : disks) {
        const bool is_seen = directories || disk.is_named(at);
        for (const Node& choice : choices | std::views::take(is_seen ? choices.size() : 1)) {
          more.push_back(disk);
          more.back().nodes_[at] = choice;
        }
      }
      disks = std::move(more);
    }
  }
  return disks;
}

FakeDisk FakeDisk::after_a_power_cut(Prng& prng) const {
  FakeDisk disk = after_kill();
  for (Node& node : disk.nodes_) {
    // Decide each change separately, because outcomes() would return too many states for a
    // directory that is never synced.
    for (const Change& change : node.pending) {
      if (prng.below(2) == 0) change.apply(node.durable_names);
    }
    node.pending.clear();
    if (node.directory) {
      node.names = node.durable_names;
    } else {
      const std::vector<Node> choices = outcomes(node);
      node = choices[prng.below(choices.size())];
    }
  }
  return disk;
}

std::optional<std::size_t> FakeDisk::find(const std::string& path) const {
  std::size_t node = 0;
  const auto normal = std::filesystem::path(path).lexically_normal().relative_path();
  for (const auto& part : normal) {
    if (part.empty()) continue;
    const auto found = nodes_[node].names.find(part.string());
    if (found == nodes_[node].names.end()) return std::nullopt;
    node = found->second;
  }
  return node;
}

std::string& FakeDisk::text_at(const std::string& path) { return nodes_[find(path).value()].text; }

void FakeDisk::remove_at(const std::string& path) {
  const std::filesystem::path whole(path);
  Node& directory = nodes_[find(whole.parent_path().string()).value()];
  directory.names.erase(whole.filename().string());
  directory.durable_names = directory.names;
  directory.pending.clear();
}

void FakeDisk::copy_directory(const std::string& from, const std::string& to) {
  Node copy{.directory = true};
  for (const auto& [name, file] : Names{nodes_[find(from).value()].names}) {
    copy.names.emplace(name, nodes_.size());
    const std::string text = nodes_[file].text;
    nodes_.push_back({.text = text, .durable = text});
  }
  copy.durable_names = copy.names;
  const std::filesystem::path whole(to);
  Node& parent = nodes_[find(whole.parent_path().string()).value()];
  parent.names[whole.filename().string()] = nodes_.size();
  parent.durable_names[whole.filename().string()] = nodes_.size();
  nodes_.push_back(std::move(copy));
}

bool FakeDisk::has(const std::string& path) const { return find(path).has_value(); }

Handle FakeDisk::opened(std::size_t node) {
  open_[++last_handle_] = Open{.node = node};
  return Handle{last_handle_};
}

void FakeDisk::change(std::size_t directory, Change change) {
  change.apply(nodes_[directory].names);
  nodes_[directory].pending.push_back(std::move(change));
}

Result<Handle> FakeDisk::open_directory(const std::string& path) {
  return call("open " + path, [&]() -> Result<Handle> {
    const auto node = find(path);
    if (!node) return error(std::errc::no_such_file_or_directory);
    if (!nodes_[*node].directory) return error(std::errc::not_a_directory);
    return opened(*node);
  });
}

Result<void> FakeDisk::make_directory(const std::string& path) {
  return call("mkdir " + path, [&]() -> Result<void> {
    const std::filesystem::path whole(path);
    if (find(path)) return error(std::errc::file_exists);
    const auto parent = find(whole.parent_path().string());
    if (!parent) return error(std::errc::no_such_file_or_directory);
    nodes_.push_back({.directory = true});
    change(*parent, {.come = std::pair(whole.filename().string(), nodes_.size() - 1)});
    return {};
  });
}

Result<void> FakeDisk::remove_directory(const std::string& path) {
  return call("rmdir " + path, [&]() -> Result<void> {
    const std::filesystem::path whole(path);
    if (!find(path)) return error(std::errc::no_such_file_or_directory);
    change(find(whole.parent_path().string()).value(), {.gone = whole.filename().string()});
    return {};
  });
}

Result<Handle> FakeDisk::open(Handle directory, const std::string& name, Mode mode) {
  return call("open " + name, [&]() -> Result<Handle> {
    const std::size_t parent = open_.at(static_cast<int>(directory)).node;
    if (!nodes_[parent].names.contains(name)) {
      if (mode == Mode::read) return error(std::errc::no_such_file_or_directory);
      nodes_.emplace_back();
      change(parent, {.come = std::pair(name, nodes_.size() - 1)});
    }
    const std::size_t at = nodes_[parent].names.at(name);
    if (Node& file = nodes_[at]; mode == Mode::replace) {
      file.text.clear();
      file.dirty = true;
      file.rewritten = false;
      file.lost = false;
    }
    return opened(at);
  });
}

Result<bool> FakeDisk::lock(Handle handle) {
  return call("flock", [&]() -> Result<bool> {
    Open& mine = open_.at(static_cast<int>(handle));
    for (const auto& [number, other] : open_) {
      if (&other != &mine && other.node == mine.node && other.locked) return false;
    }
    mine.locked = true;
    return true;
  });
}

Result<std::size_t> FakeDisk::read(Handle file, std::span<char> into) {
  return call("read", [&]() -> Result<std::size_t> {
    Open& open = open_.at(static_cast<int>(file));
    const std::string& text = nodes_[open.node].text;
    const std::size_t count =
        std::min(into.size(), text.size() - std::min(open.offset, text.size()));
    std::copy_n(text.data() + open.offset, count, into.data());
    open.offset += count;
    return count;
  });
}

Result<std::size_t> FakeDisk::write(Handle file, std::string_view text) {
  return call("write", [&]() -> Result<std::size_t> {
    text = written_part(text);
    Open& open = open_.at(static_cast<int>(file));
    Node& node = nodes_[open.node];
    if (!make_room(node, open.offset + text.size())) return error(std::errc::no_space_on_device);
    if (open.offset == 0) node.lost = false;  // rewriting redirties pages that a failed sync lost
    node.text.replace(open.offset, text.size(), text);
    node.dirty = true;
    node.rewritten = false;
    open.offset += text.size();
    return text.size();
  });
}

Result<std::size_t> FakeDisk::write_at(Handle file, std::size_t offset, std::string_view text) {
  return call("pwrite", [&]() -> Result<std::size_t> {
    text = written_part(text);
    Node& node = nodes_[open_.at(static_cast<int>(file)).node];
    node.text.resize(std::max(node.text.size(), offset));
    node.text.replace(offset, text.size(), text);
    if (!node.dirty) node.rewritten = true;
    node.dirty = true;
    return text.size();
  });
}

/// Allocates enough blocks for the file to hold `bytes`. False: the disk is full.
bool FakeDisk::make_room(const Node& file, std::size_t bytes) {
  const std::size_t has = blocks_for(file.text.size());
  const std::size_t needs = std::max(has, blocks_for(bytes));
  if (!free_blocks_) return true;
  if (needs - has > *free_blocks_) return false;
  *free_blocks_ -= needs - has;
  return true;
}

/// An unlinked file keeps its blocks until it is closed.
void FakeDisk::free_if_unused(std::size_t node) {
  const bool is_open =
      std::ranges::any_of(open_, [node](const auto& it) { return it.second.node == node; });
  if (!free_blocks_ || is_open || status_of(node).links > 0) return;
  *free_blocks_ += blocks_for(nodes_[node].text.size());
}

Result<void> FakeDisk::truncate(Handle file, std::size_t bytes) {
  return call("ftruncate", [&]() -> Result<void> {
    Node& node = nodes_[open_.at(static_cast<int>(file)).node];
    if (node.text.size() == bytes) return {};
    node.text.resize(bytes);
    node.dirty = true;
    node.rewritten = false;
    return {};
  });
}

/// The part of `text` that is actually written.
std::string_view FakeDisk::written_part(std::string_view text) const {
  if (!is_faulty_now()) return text;
  if (fault_->how == Fault::How::no_write) return {};
  return fault_->how == Fault::How::short_write ? text.substr(0, text.size() / 2) : text;
}

Status FakeDisk::status_of(std::size_t node) const {
  std::uint64_t links = 0;
  for (const Node& directory : nodes_) {
    links += static_cast<std::uint64_t>(std::ranges::count_if(
        directory.names, [node](const auto& name) { return name.second == node; }));
  }
  return {.device = 1, .inode = node, .links = links, .bytes = nodes_[node].text.size()};
}

Result<Status> FakeDisk::status(Handle file) {
  return call("fstat",
              [&]() -> Result<Status> { return status_of(open_.at(static_cast<int>(file)).node); });
}

Result<Status> FakeDisk::status(Handle directory, const std::string& name) {
  return call("fstatat " + name, [&]() -> Result<Status> {
    const Names& names = nodes_[open_.at(static_cast<int>(directory)).node].names;
    const auto found = names.find(name);
    if (found == names.end()) return error(std::errc::no_such_file_or_directory);
    return status_of(found->second);
  });
}

void FakeDisk::fail_sync(std::size_t at) {
  nodes_[at].lost = nodes_[at].dirty;
  for (Change& change : nodes_[at].pending) change.lost = true;
}

void FakeDisk::finish_sync(std::size_t at) {
  Node& node = nodes_[at];
  if (!node.lost) {
    node.durable = node.text;
    node.dirty = false;
    node.rewritten = false;
  }
  std::vector<Change> doubtful;
  for (auto change = node.pending.begin(); change != node.pending.end(); ++change) {
    if (!change->lost) {
      change->apply(node.durable_names);
    } else if (std::none_of(change + 1, node.pending.end(),
                            [&](const Change& later) { return later.touches(*change); })) {
      doubtful.push_back(*change);
    }
  }
  node.pending = std::move(doubtful);
}

Result<void> FakeDisk::synced(const std::string& name, Handle handle) {
  const auto found = open_.find(static_cast<int>(handle));
  auto done = call(name, [&]() -> Result<void> {
    finish_sync(found->second.node);
    return {};
  });
  if (is_faulty_now() && fault_->how == Fault::How::error) fail_sync(found->second.node);
  return done;
}

Result<void> FakeDisk::sync(Handle handle) { return synced("fsync", handle); }
Result<void> FakeDisk::sync_data(Handle file) { return synced("fdatasync", file); }

Result<void> FakeDisk::close(Handle handle) {
  auto done = call("close", []() -> Result<void> { return {}; });
  const auto open = open_.find(static_cast<int>(handle));
  if (off_ || open == open_.end()) return done;
  const std::size_t node = open->second.node;
  open_.erase(open);
  free_if_unused(node);
  return done;
}

Result<void> FakeDisk::rename(Handle directory, const std::string& from, const std::string& to) {
  return call("rename " + from, [&]() -> Result<void> {
    const std::size_t parent = open_.at(static_cast<int>(directory)).node;
    const auto found = nodes_[parent].names.find(from);
    if (found == nodes_[parent].names.end()) return error(std::errc::no_such_file_or_directory);
    const std::size_t node = found->second;
    const auto replaced = nodes_[parent].names.find(to);
    const auto before = replaced == nodes_[parent].names.end() ? node : replaced->second;
    change(parent, {.gone = from, .come = std::pair(to, node)});
    free_if_unused(before);
    return {};
  });
}

Result<void> FakeDisk::remove(Handle directory, const std::string& name) {
  return call("unlink " + name, [&]() -> Result<void> {
    const std::size_t parent = open_.at(static_cast<int>(directory)).node;
    if (!nodes_[parent].names.contains(name)) return error(std::errc::no_such_file_or_directory);
    change(parent, {.gone = name});
    return {};
  });
}

}  // namespace duckduckgoose::datadir
