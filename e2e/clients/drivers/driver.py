"""Runs the commands of the end-to-end tests, one line of JSON each, with the installed synod_client."""

import base64
import json
import ssl
import sys
import time
from contextlib import closing
from itertools import islice
from statistics import median
from typing import Any

import httpx
import synod_client

Object = dict[str, Any]


class Driver:
    service: synod_client.Service

    def connect(self, command: Object) -> Object:
        auth: synod_client.Token | synod_client.Signer | synod_client.ClientCertificate | None = None
        if command.get("token"):
            auth = synod_client.Token(command["token"])
        elif command.get("cert"):
            auth = (synod_client.Signer if command.get("cose") else synod_client.ClientCertificate)(command["cert"], command["key"])
        if hasattr(self, "service"):
            self.service.close()
        self.url, self.timeout = command["urls"][0], command.get("timeout_ms", 60_000) / 1000
        options = {name: command.get(name) or None for name in ("service_certificate", "policy", "state")}
        self.service = synod_client.connect(command["urls"], auth=auth, timeout=self.timeout, **options)
        return {"fingerprint": self.service.state.fingerprint}

    def write(self, command: Object) -> Object:
        result = self.service.write(command["path"], command.get("body"))
        return {
            "status": result.status,
            "body": result.json() if result.body else None,
            "transaction_id": str(result.transaction_id or ""),
            "wrote": result.wrote,
            "replayed": result.replayed,
            "receipt": base64.b64encode(result.receipt.data if result.receipt else b"").decode(),
        }

    def read(self, command: Object) -> Object:
        result = self.service.read(command["path"])
        return {"status": result.status, "body": result.json() if result.body else None}

    def sync(self, command: Object) -> Object:
        return {"root": self.service.sync().to_dict()}

    def follow(self, command: Object) -> Object:
        with closing(self.service.follow(command["path"], command.get("since") or None, timeout=self.timeout)) as events:
            return {"ids": [str(event.id) for event in islice(events, command["count"])]}

    def bench(self, command: Object) -> Object:
        plain, verified = [], []
        with httpx.Client(base_url=self.url, verify=ssl.create_default_context(cadata=self.service.state.service_certificate)) as web:
            for _ in range(command["count"]):
                began = time.perf_counter()
                web.post(command["path"], json=command.get("body"), headers={"x-synod-wait": "committed"}).raise_for_status()
                between = time.perf_counter()
                self.service.write(command["path"], command.get("body"))
                plain.append(between - began)
                verified.append(time.perf_counter() - between)
        return {"plain_ms": 1000 * median(plain), "verified_ms": 1000 * median(verified)}


def main() -> None:
    driver = Driver()
    for line in sys.stdin:
        command = json.loads(line)
        try:
            reply = getattr(driver, command["op"])(command)
        except synod_client.Error as error:
            reply = {"error": {"stage": error.stage, "kind": error.kind, "message": str(error)}}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
