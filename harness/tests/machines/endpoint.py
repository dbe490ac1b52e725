"""The AWS API on 127.0.0.1. moto answers everything except the commands of Systems Manager."""

import io
import json
import logging
import os
from pathlib import Path
from threading import Lock, Thread
from typing import Any
from urllib.parse import parse_qsl

from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from werkzeug import Request, Response
from werkzeug.serving import make_server

from systems_manager import Refused, SystemsManager
from trouble import trouble

ADDRESS_SERVICES = ("ipv4.icanhazip.com", "checkip.amazonaws.com")


class Endpoint:
    def __init__(self, systems_manager: SystemsManager, operator: str) -> None:
        os.environ["MOTO_IAM_LOAD_MANAGED_POLICIES"] = "true"
        logging.getLogger("werkzeug").setLevel(logging.ERROR)
        self.systems_manager = systems_manager
        self.operator = operator
        self.log: Path | None = None
        self.moto = DomainDispatcherApplication(create_backend_app)
        self.lock = Lock()  # moto is not safe for threads.
        server = make_server("127.0.0.1", 0, Request.application(self.answer), threaded=True)
        self.host = f"127.0.0.1:{server.port}"
        Thread(target=server.serve_forever, daemon=True).start()

    def environment(self) -> dict[str, str]:
        return {
            "AWS_ENDPOINT_URL": f"http://{self.host}",
            "AWS_ACCESS_KEY_ID": "test",
            "AWS_SECRET_ACCESS_KEY": "test",
            "AWS_EC2_METADATA_DISABLED": "true",
        }

    def answer(self, request: Request) -> Response:
        # This is also Terraform's proxy, so that none of its requests leaves this host.
        if request.method == "GET" and request.host in ADDRESS_SERVICES:
            return Response(self.operator + "\n")
        if request.host != self.host:
            return Response("There is no internet here.\n", 403)
        body = request.get_data()
        request.environ["wsgi.input"] = io.BytesIO(body)
        action = request.headers.get("X-Amz-Target", "").rpartition(".")[2]
        arguments = json.loads(body) if action else dict(parse_qsl(body.decode(errors="replace")))
        with self.lock:
            self.record({"Action": action} | arguments)
            if trouble.expired_keys:
                return Response("<Error><Code>RequestExpired</Code><Message>It has expired.</Message></Error>", 400)
            if action not in self.systems_manager.actions:
                return Response.from_app(self.moto, request.environ, buffered=True)
            try:
                status, content = 200, self.systems_manager.actions[action](arguments)
            except Refused as code:
                status, content = 400, {"__type": str(code), "message": str(code)}
        return Response(json.dumps(content), status, content_type="application/x-amz-json-1.1")

    def record(self, call: dict[str, Any]) -> None:
        if self.log:
            with self.log.open("a") as log:
                print(json.dumps(call), file=log)
