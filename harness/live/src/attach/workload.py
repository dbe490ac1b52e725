"""The web server of rehearse's sample jobs, for machines that have nothing but Python 3.

It behaves like images/tools/src/workload.rs. It imports little, because it must listen within a second.
"""
import json
import os
import re
import select
import signal
import socket
import sys
import threading
import time

FLAGS = ("version", "version-file", "port", "start-delay", "fail-after", "exit")
UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}


def seconds(text: str) -> float:
    parts = re.findall(r"([0-9.]+)(ms|s|m|h)", text)
    if text != "0" and (not parts or "".join(number + unit for number, unit in parts) != text):
        raise ValueError("`%s` is not a duration" % text)
    return sum(float(number) * UNITS[unit] for number, unit in parts)


def parse(arguments: list) -> dict:
    options = {"version": "0", "start-delay": "0", "port": os.environ.get("NOMAD_PORT_http", "")}
    while arguments:
        flag, has_value, value = arguments.pop(0).lstrip("-").partition("=")
        if flag not in FLAGS or not (has_value or arguments):
            raise ValueError("`-%s` is unknown, or needs a value" % flag)
        options[flag] = value if has_value else arguments.pop(0)
    return options


def whoami(options: dict) -> str:
    version = options["version"]
    if os.path.exists(options.get("version-file", "")):
        with open(options["version-file"]) as file:
            version = file.read().strip()
    answer = {
        "version": version,
        "job": os.environ.get("NOMAD_JOB_NAME", ""),
        "alloc": os.environ.get("NOMAD_ALLOC_ID", ""),
        "alloc_index": os.environ.get("NOMAD_ALLOC_INDEX", ""),
        "node": os.environ.get("NODE", socket.gethostname()),
        "time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
    }
    return json.dumps(answer, separators=(",", ":"))


def page(path: str, options: dict) -> tuple:
    if path == "/health":
        return "200 OK", ""
    if path.startswith("/wait/"):
        try:
            wait = seconds(path[len("/wait/"):])
        except ValueError:
            return "400 Bad Request", ""
        if wait > 60:
            return "400 Bad Request", ""
        time.sleep(wait)
    elif path != "/":
        return "404 Not Found", ""
    return "200 OK", whoami(options)


def reply(connection: socket.socket, options: dict) -> None:
    connection.settimeout(3)
    with connection, connection.makefile("rb") as request:
        try:
            method, target, _ = request.readline(8192).decode().split()
            while request.readline(8192).strip():
                pass
            status, body = "405 Method Not Allowed", ""
            if method in ("GET", "HEAD"):
                status, body = page(target.split("?")[0], options)
            head = "HTTP/1.1 %s\r\ncontent-type: application/json\r\ncontent-length: %d\r\nconnection: close\r\n\r\n"
            connection.sendall((head % (status, len(body)) + ("" if method == "HEAD" else body)).encode())
        except (OSError, ValueError):
            pass


def serve(name: str, options: dict, signals: int) -> int:
    fails_at = time.monotonic() + seconds(options.get("fail-after", "100000h"))
    address = os.environ.get("NOMAD_IP_http", "")
    with socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind((address if address.startswith("127.") else "0.0.0.0", int(options["port"])))
        listener.listen(1024)
        print(name, "started, listening on port", options["port"], flush=True)
        while time.monotonic() < fails_at:
            ready = select.select([signals, listener], [], [], max(0, min(3600, fails_at - time.monotonic())))[0]
            if signals in ready:
                # Python waits for the threads, so the requests that have begun are finished.
                print(name, "stopped by", signal.Signals(os.read(signals, 1)[0]).name, flush=True)
                return 0
            if ready:
                threading.Thread(target=reply, args=(listener.accept()[0], options)).start()
    print(name, "fails with %s, as told" % options.get("exit", 1), flush=True)
    os._exit(int(options.get("exit", 1)))


def main() -> int:
    signals, wake = os.pipe()
    os.set_blocking(wake, False)
    signal.set_wakeup_fd(wake)
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: None)
    options = parse(sys.argv[1:])
    name = "workload version %s allocation %s" % (options["version"], os.environ.get("NOMAD_ALLOC_ID", ""))
    if select.select([signals], [], [], seconds(options["start-delay"]))[0]:
        print(name, "stopped before it listened")
        return 0
    if "exit" in options and "fail-after" not in options:
        print(name, "exits with %s, as told" % options["exit"])
        return int(options["exit"])
    return serve(name, options, signals)


try:
    sys.exit(main())
except ValueError as error:
    print("error:", error)
    sys.exit(2)
