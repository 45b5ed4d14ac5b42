#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <string>

#include "os/descriptor.hpp"

/// Loopback TCP helpers for the demo.
namespace duckduckgoose::cli::demo {

/// Opens a non-blocking listener on a free port on 127.0.0.1. The error gives the failed system
/// call and the cause.
[[nodiscard]] std::expected<Descriptor, std::string> listen_on_free_port();

/// The local port of a socket; peer_port_of() gives the remote port. 0: there is no such port.
[[nodiscard]] std::uint16_t port_of(const Descriptor& socket);
[[nodiscard]] std::uint16_t peer_port_of(const Descriptor& socket);

/// Starts a non-blocking connect to 127.0.0.1:`port`. Returns a closed descriptor if the attempt
/// fails immediately.
[[nodiscard]] Descriptor begin_connect(std::uint16_t port);

/// Reserves a port that is free on all loopback addresses, by binding a socket to it. While the
/// socket is open, a node can still listen on the port, but the kernel does not assign it to a
/// process that binds to port 0.
[[nodiscard]] std::expected<Descriptor, std::string> reserve_port();

/// Finds the socket that is bound to 127.0.0.1:`local` and connected to 127.0.0.1:`remote`. Returns
/// its name in /proc/PID/fd, "socket:[INODE]", or "" if there is none. Source: sock_diag(7),
/// proc(5).
[[nodiscard]] std::string find_socket_name(std::uint16_t local, std::uint16_t remote);

/// True if the process has the file `wanted` open. Source: proc(5), /proc/PID/fd.
[[nodiscard]] bool has_open_file(pid_t process, const std::string& wanted);

}  // namespace duckduckgoose::cli::demo
