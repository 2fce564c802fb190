"""An address that a test can point at any server, as a tunnel or a reassigned IP address is."""

import contextlib
import socket
import threading

from harness import free_port


class Address:
    def __init__(self, test, server=None):
        self.port = free_port()
        self.endpoint = f"127.0.0.1:{self.port}"
        self.server = server
        self.after_next_connection = None  # the server to which later connections lead
        self.sent = {}  # by the server's port: all bytes that clients have sent to it
        self.lock = threading.Lock()
        self.connections = []
        self.listener = socket.create_server(("127.0.0.1", self.port))
        test.addCleanup(self.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def lead_to(self, server):
        """Breaks all connections. With None, new ones are closed immediately."""
        with self.lock:
            self.server = server
            for connection in self.connections:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)
            self.connections = []

    def sent_to(self, server):
        with self.lock:
            return bytes(self.sent.get(server.port, b""))

    def close(self):
        self.lead_to(None)
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with client, socket.socket() as upstream:
            with self.lock:
                if not self.server or upstream.connect_ex(("127.0.0.1", self.server.port)):
                    return
                self.connections += [client, upstream]
                record = self.sent.setdefault(self.server.port, bytearray())
                self.server = self.after_next_connection or self.server
            answers = threading.Thread(target=self.copy, args=(upstream, client), daemon=True)
            answers.start()
            self.copy(client, upstream, record)
            answers.join()

    def copy(self, source, target, record=None):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if record is not None:
                    with self.lock:
                        record += data
                target.sendall(data)
        for end in source, target:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
