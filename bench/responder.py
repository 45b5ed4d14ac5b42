"""The service in bench/hiccups. It responds to every UDP or TCP message with its process ID."""

import contextlib
import os
import select
import socket

PORT = 7000


def main() -> None:
    identity = str(os.getpid()).encode()
    listener = socket.create_server(("", PORT))
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("", PORT))
    clients: list[socket.socket] = []
    while True:
        for ready in select.select([udp, listener, *clients], [], [])[0]:
            with contextlib.suppress(OSError):  # A reset connection reads as closed next time.
                if ready is udp:
                    udp.sendto(identity, udp.recvfrom(16)[1])
                elif ready is listener:
                    clients.append(listener.accept()[0])
                elif ready.recv(16):
                    ready.send(identity)
                else:
                    clients.remove(ready)


if __name__ == "__main__":
    main()
