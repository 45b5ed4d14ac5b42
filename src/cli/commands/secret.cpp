#include "cli/config/secret_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/commands/commands.hpp"
#include "trust/own_names.hpp"
#include "trust/pem.hpp"
#include "trust/secret.hpp"

namespace duckduckgoose::cli {
namespace {

Expected<int> make_file(const std::string& path) {
  const auto made = trust::make_secret_file(path);
  if (!made) return refuse(exit_code::disk, made.error());
  print_line(path +
             " has a new secret, and only its owner can read it. Copy the file to the other "
             "machines of the cluster.");
  return exit_code::success;
}

/// Warns if standard output is a file that others can read. `secret --for operator >operator.pem`
/// makes such a file, unless the umask forbids it.
void warn_if_others_can_read_output() {
  struct stat output{};
  if (fstat(STDOUT_FILENO, &output) != 0 || !S_ISREG(output.st_mode)) return;
  if ((output.st_mode & (S_IRGRP | S_IROTH)) == 0) return;
  print_error("other users can read the file with this key; type: chmod go-r FILE");
}

Expected<int> print_certificate(const ParsedCommand& call) {
  const auto word = call.values.word(Opt::role);
  if (!word) return std::unexpected(word.error());
  const auto file = find_secret_file(call.values, false);
  if (!file) {
    return refuse(exit_code::configuration,
                  std::string{"there is no secret to make a certificate from: type "
                              "`duckduckgoose secret "} +
                      file_of_machine + "`, or name a secret file with --secret-file");
  }
  const auto read = trust::read_secret_file(file->text);
  if (!read) return refuse(exit_code::configuration, read.error());
  const bool is_node = *word == "node";
  const std::string text =
      trust::print_certificate(read->secrets, is_node ? trust::Role::node : trust::Role::operator_,
                               is_node ? trust::own_names() : std::vector<std::string>{});
  std::fputs(text.c_str(), stdout);
  warn_if_others_can_read_output();
  return exit_code::success;
}

}  // namespace

Expected<int> run_secret(const ParsedCommand& call) {
  const std::string& path = call.arguments.front();
  const bool has_role = call.values.has_flag(Opt::role);
  if (path.empty() != has_role) {
    return refuse(exit_code::usage,
                  "`duckduckgoose secret` needs a FILE for a new secret, or --for operator or "
                  "--for node for a certificate");
  }
  return has_role ? print_certificate(call) : make_file(path);
}

}  // namespace duckduckgoose::cli
