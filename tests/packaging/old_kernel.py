"""Runs a program as if on an old kernel, where newer system calls fail. Needs root and x86-64."""

import argparse
import ctypes
import errno
import os
import struct

LAST_CALL = {"4.4": 325, "5.9": 439}  # mlock2, faccessat2
PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 22, 2
LOAD, JUMP_IF_GREATER, RETURN = 0x20, 0x25, 0x06  # linux/bpf_common.h
ALLOW, FAIL, KILL = 0x7FFF0000, 0x00050000, 0x80000000  # linux/seccomp.h


def forget_calls_after(last, error):
    """Makes all system calls numbered above `last` fail with `error`. See seccomp(2)."""
    install_filter(((LOAD, 0, 0, 0), (JUMP_IF_GREATER, 0, 1, last), (RETURN, 0, 0, FAIL | error),
                    (RETURN, 0, 0, ALLOW)))


def forbid_memory_locking():
    """Kills the process for mlock(2) to munlockall(2), as SystemCallFilter=~@memlock does."""
    install_filter(((LOAD, 0, 0, 0), (JUMP_IF_GREATER, 0, 2, 148), (JUMP_IF_GREATER, 1, 0, 152),
                    (RETURN, 0, 0, KILL), (RETURN, 0, 0, ALLOW)))


def install_filter(steps):
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *it) for it in steps))
    program = struct.pack("HxxxxxxP", len(steps), ctypes.addressof(code))
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program) != 0:
        raise OSError(ctypes.get_errno(), "seccomp")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", help="the root directory for the program")
    parser.add_argument("linux", choices=LAST_CALL)
    parser.add_argument("error", choices=("ENOSYS", "EPERM"))
    parser.add_argument("words", nargs=argparse.REMAINDER)
    given = parser.parse_args()
    if given.root:
        os.chroot(given.root)
        os.chdir("/")
    forget_calls_after(LAST_CALL[given.linux], getattr(errno, given.error))
    os.execv(given.words[0], given.words)


if __name__ == "__main__":
    main()
