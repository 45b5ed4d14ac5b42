#include "datadir/error.hpp"

#include <cerrno>
#include <utility>

namespace duckduckgoose::datadir {
namespace {

std::string_view advice(std::error_code error) {
  if (error.value() == EDQUOT)
    return "free up disk space, or raise the disk quota of the user that runs the node";
  switch (static_cast<std::errc>(error.value())) {
    case std::errc::no_space_on_device:
      return "free up disk space and restart the node";
    case std::errc::permission_denied:
    case std::errc::operation_not_permitted:
      return "grant access to the user that runs the node, or choose another data directory with "
             "--data";
    case std::errc::read_only_file_system:
      return "remount the file system read-write, or choose another data directory with --data";
    case std::errc::no_such_file_or_directory:
      return "check that the data directory still exists and its disk is mounted, then restart the "
             "node";
    case std::errc::not_a_directory:
    case std::errc::is_a_directory:
    case std::errc::too_many_symbolic_link_levels:
    case std::errc::filename_too_long:
      return "choose another data directory with --data";
    case std::errc::too_many_files_open:
    case std::errc::too_many_files_open_in_system:
      return "raise the open file limit (ulimit -n) and restart the node";
    default:
      return "check the disk (see the kernel log for details) and restart the node";
  }
}

}  // namespace

std::unexpected<Error> syscall_error(std::string_view what, const std::string& path,
                                     std::string_view call, std::error_code error) {
  std::string message = "cannot ";
  message.append(what).append(": ").append(call).append(" of ").append(path);
  message.append(" failed: ").append(error.message()).append("; ").append(advice(error));
  return std::unexpected(Error{ErrorKind::disk, std::move(message)});
}

}  // namespace duckduckgoose::datadir
