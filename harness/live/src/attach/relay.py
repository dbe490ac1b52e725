"""The far end of a tunnel. It reads a path and a secret, and ends when its input closes.

A caller sends "SECRET IP:PORT" and a newline. The answers are those of images/jobspec/src/relay.rs.
"""
import hmac
import os
import socket
import sys
import threading


def copy(source: socket.socket, sink: socket.socket) -> None:
    try:
        for data in iter(lambda: source.recv(65536), b""):
            sink.sendall(data)
    except OSError:
        pass
    try:
        sink.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def connect(near: socket.socket, secret: bytes) -> None:
    given, address = near.makefile("rb", 0).readline(200).split()
    if not hmac.compare_digest(given, secret):
        return
    near.sendall(b".")
    host, port = address.decode().split(":")
    with socket.socket() as far:
        try:
            far.settimeout(30)
            far.connect((host, int(port)))
        except OSError as error:
            near.sendall(b"-" + str(error.strerror or error).encode())
            return
        far.settimeout(None)
        far.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        near.sendall(b"+")
        back = threading.Thread(target=copy, args=(far, near), daemon=True)
        back.start()
        copy(near, far)
        back.join()


def answer(near: socket.socket, secret: bytes) -> None:
    with near:
        try:
            connect(near, secret)
        except (OSError, ValueError):
            pass


def serve(listener: socket.socket, secret: bytes) -> None:
    while True:
        threading.Thread(target=answer, args=(listener.accept()[0], secret), daemon=True).start()


def main() -> None:
    path, secret = sys.stdin.readline().split()
    os.umask(0o077)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    try:
        listener.listen(256)
        threading.Thread(target=serve, args=(listener, secret.encode()), daemon=True).start()
        print("ready", flush=True)
        sys.stdin.read()
    finally:
        os.remove(path)


main()
