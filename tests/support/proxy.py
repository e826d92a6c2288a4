"""A proxy that loses answers, so that a client cannot know the outcome of a write."""

import contextlib
import socket
import threading


class LosesAnswers:
    """A server that carries requests to a real one. Of the answers it carries the first `carried`;
    then it closes each connection on which one arrives."""

    def __init__(self, target, carried):
        self.target = target
        self.left = carried
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, _ = self.listener.accept()
            host, _, port = self.target.partition(":")
            server = socket.create_connection((host, int(port)))
            threading.Thread(target=self.carry, args=(client, server), daemon=True).start()
            threading.Thread(target=self.answer, args=(server, client), daemon=True).start()

    def carry(self, client, server):
        with contextlib.suppress(OSError), server:
            while chunk := client.recv(65536):
                server.sendall(chunk)

    def answer(self, server, client):
        with contextlib.suppress(OSError), client:
            while chunk := server.recv(65536):
                if self.left == 0:
                    return client.shutdown(socket.SHUT_RDWR)
                self.left -= 1
                client.sendall(chunk)
        return None
