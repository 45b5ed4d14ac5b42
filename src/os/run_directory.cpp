#include "os/run_directory.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/text_file.hpp"

namespace duckduckgoose::os {
namespace {

constexpr mode_t world_readable = 0644;

std::vector<std::string> entries_of(const std::filesystem::path& directory) {
  std::vector<std::string> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator it{directory, error}; !error && it != end(it);
       it.increment(error)) {
    entries.push_back(it->path().filename());
  }
  return entries;
}

bool write_whole(const Descriptor& file, std::string_view text) {
  if (!file.is_open()) return false;
  errno = ENOSPC;  // A short write does not set errno.
  return std::cmp_equal(write(file.get(), text.data(), text.size()), text.size());
}

}  // namespace

RunDirectory::RunDirectory(std::string_view service) : path_{parent} {
  path_.append("/").append(service);
}

std::vector<std::string> RunDirectory::services() { return entries_of(parent); }

std::string RunDirectory::path(std::string_view file) const {
  return path_ + "/" + std::string{file};
}

bool RunDirectory::has(std::string_view file) const {
  return access(path(file).c_str(), F_OK) == 0;
}

std::string RunDirectory::read(std::string_view file) const {
  constexpr std::size_t bytes_max = std::size_t{64} * 1024;
  return read_or_empty(path(file), bytes_max);
}

std::vector<std::string> RunDirectory::list(std::string_view subdirectory) const {
  return entries_of(path(subdirectory));
}

RunDirectory::Result RunDirectory::write(std::string_view file, std::string_view text) const {
  if (has(file) && read(file) == text) return {};
  const std::filesystem::path target = path(file);
  std::error_code ignored;  // Creating the file will fail instead.
  std::filesystem::create_directories(target.parent_path(), ignored);
  std::string draft = path(".draft-XXXXXX");
  const Descriptor opened{mkostemp(draft.data(), O_CLOEXEC)};
  if (write_whole(opened, text) && fchmod(opened.get(), world_readable) == 0 &&
      std::rename(draft.c_str(), target.c_str()) == 0)
    return {};
  std::string error = last_error("writing " + target.string());
  if (opened.is_open()) unlink(draft.c_str());
  return std::unexpected(std::move(error));
}

RunDirectory::Result RunDirectory::write_or_remove(std::string_view file,
                                                   std::string_view text) const {
  Result written = write(file, text);
  if (!written) unlink(path(file).c_str());
  return written;
}

RunDirectory::Result RunDirectory::append(std::string_view file, const std::string& line) const {
  const std::string target = path(file);
  constexpr int flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC;
  if (write_whole(Descriptor{open(target.c_str(), flags, world_readable)}, line + "\n")) return {};
  return std::unexpected(last_error("writing " + target));
}

RunDirectory::Result RunDirectory::rename(std::string_view from, std::string_view to) const {
  if (!has(from) || std::rename(path(from).c_str(), path(to).c_str()) == 0 || errno == ENOENT)
    return {};
  return std::unexpected(last_error("renaming " + path(from)));
}

RunDirectory::Result RunDirectory::remove(std::string_view file) const {
  if (!has(file) || unlink(path(file).c_str()) == 0 || errno == ENOENT) return {};
  return std::unexpected(last_error("removing " + path(file)));
}

}  // namespace duckduckgoose::os
