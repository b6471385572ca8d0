"""Runs the commands of the end-to-end tests, one line of JSON each, with the installed synod_client."""

import asyncio
import base64
import json
import ssl
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from itertools import islice
from pathlib import Path
from statistics import median
from typing import Any

import httpx
import synod_client

Object = dict[str, Any]


def connect_options(command: Object) -> Object:
    options = {name: command.get(name) or None for name in ("service_certificate", "policy", "state")}
    if command.get("token"):
        options["auth"] = synod_client.Token(command["token"])
    elif command.get("cert"):
        options["auth"] = (synod_client.Signer if command.get("cose") else synod_client.ClientCertificate)(command["cert"], command["key"])
    return options | {"timeout": command.get("timeout_ms", 60_000) / 1000}


def write_options(command: Object) -> Object:
    claims = command.get("claims")
    return {"json": command.get("body"), "claims": None if claims is None else claims.encode(), "resume": command.get("resume")}


def reply_of(result: synod_client.Result) -> Object:
    return {
        "status": result.status,
        "body": result.json() if result.body else None,
        "transaction_id": str(result.transaction_id or ""),
        "wrote": result.wrote,
        "replayed": result.replayed,
        "receipt": base64.b64encode(result.receipt.data if result.receipt else b"").decode(),
    }


def timeout_of(command: Object) -> float | None:
    return command["timeout_ms"] / 1000 if "timeout_ms" in command else None


@contextmanager
def counting(client: Any) -> Iterator[list[None]]:
    """Yields a list that gets an item for each request of a class of httpx."""
    requests: list[None] = []
    send = client.send

    def counted(*args: Any, **options: Any) -> Any:
        requests.append(None)
        return send(*args, **options)

    client.send = counted
    try:
        yield requests
    finally:
        client.send = send


class OfflineDriver:
    def loaded(self, _: Object) -> Object:
        return {"verifier_loaded": "wasmtime" in sys.modules}

    def verify(self, command: Object) -> Object:
        trusted = synod_client.parse_trust_file(Path(command["policy"]).read_bytes(), Path(command["successions"]).read_bytes())
        verify = synod_client.verify_json_receipt if command.get("json") else synod_client.verify_cose_receipt
        return {"transaction_id": str(verify(base64.b64decode(command["receipt"]), trusted).transaction_id)}


class AsyncDriver(OfflineDriver):
    """Runs the commands of the protocol's script with the client for asyncio."""

    service: synod_client.AsyncService

    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()

    def connect(self, command: Object) -> Object:
        if hasattr(self, "service"):
            self.loop.run_until_complete(self.service.close())
        self.service = self.loop.run_until_complete(synod_client.connect_async(command["urls"], **connect_options(command)))
        return {"fingerprint": self.service.state.fingerprint, "trusted": self.service.trusted}

    def write(self, command: Object) -> Object:
        return reply_of(self.loop.run_until_complete(self.service.write(command["path"], **write_options(command))))

    def read(self, command: Object) -> Object:
        return reply_of(self.loop.run_until_complete(self.service.read(command["path"], timeout=timeout_of(command))))

    def burst(self, command: Object) -> Object:
        async def write(writer: int) -> None:
            for _ in range(command["count"]):
                await self.service.write(f"{command['path']}{writer}", command["body"])

        with counting(httpx.AsyncClient) as requests:
            self.loop.run_until_complete(asyncio.gather(*(self.loop.create_task(write(writer)) for writer in range(command["writers"]))))
        return {"requests": len(requests)}


class Driver(OfflineDriver):
    service: synod_client.Service

    def connect(self, command: Object) -> Object:
        if hasattr(self, "service"):
            self.service.close()
        options = connect_options(command)
        self.url, self.timeout = command["urls"][0], options["timeout"]
        self.service = synod_client.connect(command["urls"], **options)
        return {"fingerprint": self.service.state.fingerprint, "trusted": self.service.trusted}

    def write(self, command: Object) -> Object:
        return reply_of(self.service.write(command["path"], **write_options(command)))

    def read(self, command: Object) -> Object:
        return reply_of(self.service.read(command["path"], timeout=timeout_of(command)))

    def receipt(self, command: Object) -> Object:
        return {"receipt": base64.b64encode(self.service.receipt(command["transaction_id"]).data).decode()}

    def sync(self, command: Object) -> Object:
        return {"root": self.service.sync().to_dict()}

    def follow(self, command: Object) -> Object:
        with closing(self.service.follow(command["path"], command.get("since") or None, timeout=self.timeout)) as events:
            return {"ids": [str(event.id) for event in islice(events, command["count"])]}

    def burst(self, command: Object) -> Object:
        def write(writer: int) -> None:
            for _ in range(command["count"]):
                self.service.write(f"{command['path']}{writer}", command["body"])

        with counting(httpx.Client) as requests, ThreadPoolExecutor(command["writers"]) as pool:
            list(pool.map(write, range(command["writers"])))
        return {"requests": len(requests)}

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
        began = time.process_time()
        for _ in range(command["count"]):
            self.service.write(command["path"], command.get("body"))
        cpu = (time.process_time() - began) / command["count"]
        return {"plain_ms": 1000 * median(plain), "verified_ms": 1000 * median(verified), "cpu_ms": 1000 * cpu}


def main() -> None:
    driver = AsyncDriver() if "--asyncio" in sys.argv else Driver()
    last_error: synod_client.Error | None = None
    for line in sys.stdin:
        command = json.loads(line)
        if command.get("resume"):
            command["resume"] = last_error
        try:
            reply = getattr(driver, command["op"])(command)
        except synod_client.Error as error:
            last_error = error
            reply = {"error": {"stage": error.stage, "kind": error.kind, "message": str(error)}}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
