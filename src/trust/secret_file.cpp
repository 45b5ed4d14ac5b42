#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "os/descriptor.hpp"
#include "trust/secret.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::trust {
namespace {

constexpr std::size_t file_bytes_max = 64 * 1024;
/// If systemd does not load a service's secret file, the service receives this prefix followed by
/// the path, instead of a secret.
constexpr std::string_view missing = "missing ";

std::string advice(int error, const std::string& path) {
  switch (error) {
    case ENOENT:
      return "; copy the file from another machine in the cluster, or generate the cluster's first "
             "secret with `duckduckgoose secret " +
             path + "`";
    case EACCES:
      return "; run the command as root or as the file's owner";
    default:
      return "";
  }
}

std::unexpected<std::string> failed(const std::string& what, const std::string& path, int error) {
  return std::unexpected("cannot " + what + " the secret file " + path + ": " +
                         std::generic_category().message(error) + advice(error, path));
}

/// The error for a node that has received `missing` in place of the file at `path`.
std::unexpected<std::string> not_passed_on(const std::string& path) {
  const bool exists = access(path.c_str(), F_OK) == 0;
  if (!exists && errno != EACCES) return failed("read", path, ENOENT);
  return std::unexpected(
      "cannot read the secret file " + path +
      (exists ? ": it exists, but" : ": it is missing, or") +
      " systemd did not pass it on; if a drop-in clears LoadCredential=, as in LXC and Incus, "
      "restore that line (see \"LXC and Incus\" in docs/install.md)");
}

}  // namespace

bool is_literal_secret(std::string_view path) {
  constexpr std::string_view beginning = "duckduckgoose_";
  constexpr std::size_t longer_than_any_name = 40;
  const auto at = path.rfind(beginning);
  return at != std::string_view::npos && path.size() - at > longer_than_any_name &&
         !path.substr(at).contains('/');
}

std::expected<SecretFile, std::string> read_secret_file(const std::string& path) {
  // Without O_NONBLOCK, opening a FIFO would block until it has a writer.
  const Descriptor file{open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK)};
  if (!file.is_open() && is_literal_secret(path)) {
    return std::unexpected(
        "expected the path of a secret file, but got the secret itself; save the secret to a file "
        "and specify that file's path");
  }
  struct stat found{};
  if (!file.is_open() || fstat(file.get(), &found) != 0) return failed("read", path, errno);
  if (!S_ISREG(found.st_mode)) {
    return std::unexpected("cannot read the secret file " + path + ": not a regular file");
  }
  if ((found.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    return std::unexpected(
        "the secret file " + path +
        " is writable by other users, who could let anyone into the cluster; run: chmod go-w " +
        path);
  }
  if (static_cast<std::size_t>(found.st_size) > file_bytes_max) {
    return std::unexpected("the secret file " + path +
                           " is larger than 64 KiB; a secret is only one line");
  }
  std::string text(file_bytes_max, '\0');
  std::size_t size = 0;
  while (size < text.size()) {
    const ssize_t got = read(file.get(), text.data() + size, text.size() - size);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return failed("read", path, errno);
    if (got == 0) break;
    size += static_cast<std::size_t>(got);
  }
  text.resize(size);
  if (text.starts_with(missing)) return not_passed_on(text.substr(missing.size()));
  const bool is_owner = found.st_uid == geteuid();
  const bool belongs_to_others = found.st_uid != 0 && !is_owner;
  // In Kubernetes root owns the file, so other users can read it only through its group.
  const bool needs_group = !is_owner && geteuid() != 0;
  const mode_t too_much = needs_group ? S_IROTH : S_IRGRP | S_IROTH;
  if (wire::encoding_of(text) == wire::Encoding::utf16)
    return std::unexpected("the secret file " + wire::utf16_error(path));
  auto secrets = Secrets::parse(text);
  if (!secrets) return std::unexpected("the secret file " + path + " " + secrets.error());
  return SecretFile{.secrets = std::move(*secrets),
                    .is_widely_readable = belongs_to_others || (found.st_mode & too_much) != 0};
}

std::expected<Secret, std::string> make_secret_file(const std::string& path) {
  std::error_code error;
  const std::filesystem::path directory = std::filesystem::path{path}.parent_path();
  if (!directory.empty()) std::filesystem::create_directories(directory, error);
  if (error) return failed("create", path, error.value());

  Descriptor file{open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  const int reason_not_made = errno;
  if (!file.is_open() && reason_not_made == EEXIST) {
    const bool is_empty = std::filesystem::file_size(path, error) == 0;
    return std::unexpected(
        path + (is_empty ? " already exists but is empty; delete it first"
                         : " already exists and was not overwritten; all machines in a cluster "
                           "need the same secret, so copy this file to the other machines"));
  }
  if (!file.is_open()) return failed("create", path, reason_not_made);
  const Secret secret = Secret::generate();
  const std::string line = secret.text() + "\n";
  if (write(file.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size()) ||
      fsync(file.get()) != 0) {
    const int reason = errno;
    unlink(path.c_str());
    return failed("write", path, reason);
  }
  return secret;
}

}  // namespace duckduckgoose::trust
