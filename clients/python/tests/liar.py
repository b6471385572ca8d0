"""A service with a real ledger and real signatures, which lies on demand."""

import base64
import json
import ssl
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import ip_address
from pathlib import Path
from secrets import token_bytes, token_hex
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import cbor2
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils

from synod_client import _cose, _x509


class Identity:
    """A key with its certificate."""

    def __init__(
        self, issuer: Identity | None = None, ca: bool = True, address: str = "127.0.0.1", key: ec.EllipticCurvePrivateKey | None = None
    ) -> None:
        self.key: ec.EllipticCurvePrivateKey = key or ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, token_hex(8))])
        issuer, now = issuer or self, datetime.now(UTC)
        builder = x509.CertificateBuilder(issuer.name, self.name, self.key.public_key(), 1, now - timedelta(1), now + timedelta(1))
        builder = builder.add_extension(x509.BasicConstraints(ca, None), True)
        builder = builder.add_extension(x509.SubjectAlternativeName([x509.IPAddress(ip_address(address))]), False)
        cert = builder.sign(issuer.key, hashes.SHA256())
        self.pem, self.fingerprint = _x509.pem(cert).encode(), _x509.fingerprint(cert)
        self.key_pem = self.key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())


def split(n: int) -> int:
    return 1 << (n - 1).bit_length() - 1


def tree(leaves: list[bytes]) -> bytes:
    k = split(len(leaves)) if len(leaves) > 1 else 0
    return sha256(tree(leaves[:k]) + tree(leaves[k:])).digest() if k else leaves[0]


def inclusion(index: int, leaves: list[bytes]) -> list[list[Any]]:
    if len(leaves) == 1:
        return []
    k = split(len(leaves))
    if index < k:
        return [*inclusion(index, leaves[:k]), [False, tree(leaves[k:])]]
    return [*inclusion(index - k, leaves[k:]), [True, tree(leaves[:k])]]


def consistency(m: int, leaves: list[bytes]) -> list[bytes]:
    """RFC 9162, 2.1.4.1, by recursion. The client uses a loop."""
    if m == len(leaves):
        return [tree(leaves)]
    k = split(len(leaves))
    return [*consistency(m, leaves[:k]), tree(leaves[k:])] if m <= k else [*consistency(m - k, leaves[k:]), tree(leaves[:k])]


@dataclass
class Request:
    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]
    body: bytes
    port: int  # the client's, which tells connections apart
    target: str  # the path and the query as they were sent


@dataclass
class Response:
    status: int
    body: Any = b""
    headers: dict[str, str] = field(default_factory=dict)
    close: bool = False


def refusal(status: int, code: str, headers: dict[str, str] | None = None) -> Response:
    return Response(status, {"error": {"code": code, "message": "no"}}, headers or {})


#: Gets a request and a function that serves it honestly. Returns the response, or None to drop the connection.
Lie = Callable[[Request, Callable[[], Response]], Response | None]


class Liar:
    def __init__(self, directory: Path) -> None:
        self.directory, self.identity, self.view = directory, Identity(), 2
        self.entries: list[list[Any]] = []  # write set, commit evidence, claims
        self.keys: dict[str, int] = {}
        self.requests: list[Request] = []
        self.lies: dict[str, Lie] = {}  # by path
        self.lock = threading.RLock()
        self.grow(5)
        self.present(Identity(self.identity, ca=False))
        self.server = _Server(self)
        self.url = f"https://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()

    def present(self, node: Identity, chain: bytes = b"") -> None:
        file = self.directory / token_hex(8)
        file.write_bytes(node.pem + chain + node.key_pem)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(file)
        self.context = context

    def grow(self, count: int, claims: bytes = b"") -> int:
        for _ in range(count):
            self.entries.append([token_bytes(32), f"ce:{self.view}.{len(self.entries)}:00", sha256(claims).digest()])
        return len(self.entries) - 1

    def seen(self, path: str) -> list[Request]:
        return [request for request in self.requests if request.path == path]

    def leaves(self, size: int) -> list[bytes]:
        return [
            sha256(write_set + sha256(evidence.encode()).digest() + claims).digest() for write_set, evidence, claims in self.entries[:size]
        ]

    def signature(self, size: int) -> bytes:
        header = {4: self.identity.fingerprint.encode(), 395: 2, 15: {6: 1, 1: "", 2: ""}, "ccf.v1": {"txid": f"{self.view}.{size}"}}
        protected, _, _, signature = cbor2.loads(_cose.sign(self.identity.key, header, tree(self.leaves(size)))[1:])
        return b"\xd2" + cbor2.dumps([protected, {}, None, signature])

    def root(self, size: int) -> dict[str, Any]:
        signature = base64.b64encode(self.signature(size)).decode()
        return {"version": 1, "transaction_id": f"{self.view}.{size}", "root": tree(self.leaves(size)).hex(), "signature": signature}

    def receipt(self, seqno: int) -> bytes:
        protected, _, _, signature = cbor2.loads(self.signature(seqno + 1)[1:])
        proof = cbor2.dumps({1: self.entries[seqno], 2: inclusion(seqno, self.leaves(seqno + 1))})
        return b"\xd2" + cbor2.dumps([protected, {396: {-1: [proof]}}, None, signature])

    def json_receipt(self, seqno: int, endorser: Identity) -> dict[str, Any]:
        node, leaves = Identity(self.identity, ca=False), self.leaves(seqno + 1)
        write_set, evidence, claims = self.entries[seqno]
        return {
            "cert": node.pem.decode(),
            "node_id": node.fingerprint,
            "signature": base64.b64encode(node.key.sign(tree(leaves), ec.ECDSA(utils.Prehashed(hashes.SHA256())))).decode(),
            "leaf_components": {"write_set_digest": write_set.hex(), "commit_evidence": evidence, "claims_digest": claims.hex()},
            "proof": [{"left" if left else "right": sibling.hex()} for left, sibling in inclusion(seqno, leaves)],
            "service_endorsements": [Identity(endorser, key=self.identity.key).pem.decode()],
        }

    def proof(self, a: int, b: int) -> list[bytes]:
        return consistency(min(a, b), self.leaves(max(a, b))) if 0 < min(a, b) < max(a, b) <= len(self.entries) else []

    def honest(self, request: Request) -> Response:
        size, query = len(self.entries), request.query
        match request.path:
            case "/node/network":
                return Response(200, {"service_certificate": self.identity.pem.decode(), "service_status": "Open"})
            case "/node/quotes/self":
                return Response(200, {"format": "Insecure_Virtual"})
            case "/node/root":
                proof = self.proof(int(query.get("since", 0)), size)
                return Response(200, {"root": self.root(size), "proof": [item.hex() for item in proof]})
            case "/node/consistency" if int(query["to"]) <= size:
                sizes = [query["from"], *(query["also"].split(",") if "also" in query else ())]
                proofs = [[item.hex() for item in self.proof(int(older), int(query["to"]))] for older in sizes]
                return Response(200, {"proof": proofs[0], "also": proofs[1:]})
            case "/node/consistency":
                return refusal(503, "Behind", {"retry-after": "1"})
            case "/node/receipt/cose":
                return Response(200, self.receipt(int(query["transaction_id"].split(".")[1])))
            case "/app/write":
                return self.write(request)
            case "/app/read":
                return Response(200, size, {"x-synod-wrote": "nothing", "x-synod-status": "Committed"})
        return refusal(404, "ResourceNotFound")

    def write(self, request: Request) -> Response:
        key, headers = request.headers["idempotency-key"], {"x-synod-status": "Committed"}
        if key in self.keys:
            headers["x-synod-replayed"] = "true"
        else:
            self.grow(1)  # stands for the signature over the last root, which has that root's size as its seqno
            self.keys[key] = self.grow(1, request.body)
        seqno = self.keys[key]
        headers["x-ms-ccf-transaction-id"] = f"{self.view}.{seqno}"
        headers["x-synod-cose-receipt"] = base64.b64encode(self.receipt(seqno)).decode()
        if proof := self.proof(int(request.headers["x-synod-since"]), seqno + 1):
            headers["x-synod-consistency-proof"] = base64.b64encode(b"".join(proof)).decode()
        return Response(200, seqno, headers)


class _Server(ThreadingHTTPServer):
    request_queue_size = 512

    def __init__(self, liar: Liar) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.liar = liar

    def get_request(self) -> tuple[Any, Any]:
        connection, address = super().get_request()
        return self.liar.context.wrap_socket(connection, server_side=True, do_handshake_on_connect=False), address

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Clients that refuse a certificate hang up."""


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Server

    def do_GET(self) -> None:
        liar, url = self.server.liar, urlsplit(self.path)
        headers = {name.lower(): value for name, value in self.headers.items()}
        content = self.rfile.read(int(headers.get("content-length", 0)))
        request = Request(self.command, url.path, dict(parse_qsl(url.query)), headers, content, self.client_address[1], self.path)
        with liar.lock:
            liar.requests.append(request)
            response = liar.lies.get(url.path, lambda _, honest: honest())(request, lambda: liar.honest(request))
        if response is None:
            self.close_connection = True
            return
        body = response.body if isinstance(response.body, bytes) else json.dumps(response.body).encode()
        self.send_response(response.status)
        for name, value in {
            "content-length": str(len(body)),
            **response.headers,
            **({"connection": "close"} if response.close else {}),
        }.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, format: str, *args: Any) -> None:
        pass
