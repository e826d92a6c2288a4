"""A link that carries few bytes to one node of a cluster, by a proxy on loopback."""

import contextlib
import socket
import threading
import time

PIECE_BYTES = 16 << 10


class NarrowLink:
    """The node listens on the port of node N + 3, and the link has its own. `rate` is in bytes a
    second, or None without a limit. `carried` counts the bytes."""

    def __init__(self, node, rate=None):
        self.rate, self.carried, self.lock = rate, 0, threading.Lock()
        self.target = node.place.peer(node.number + 3)
        node.flags += ("--listen-peers", self.target)
        host, port = node.peer.split(":")
        listener = node.place.enter_context(socket.create_server((host, int(port))))
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 * PIECE_BYTES)
        node.place.callback(listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, args=(listener,), daemon=True).start()

    def accept(self, listener):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=listener.accept()[:1], daemon=True).start()

    def serve(self, near):
        with near, contextlib.suppress(OSError), \
                socket.create_connection(self.target.split(":")) as far:
            for end in (near, far):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            back = threading.Thread(target=self.carry, args=(far, near, False), daemon=True)
            back.start()
            self.carry(near, far, True)
            back.join()

    def carry(self, source, sink, is_narrow):
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE_BYTES):
                if is_narrow:
                    with self.lock:
                        time.sleep(len(piece) / (self.rate or float("inf")))
                        self.carried += len(piece)
                sink.sendall(piece)
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
