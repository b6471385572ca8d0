"""The three ways to authenticate."""

import os
import re
import ssl
from collections.abc import Awaitable, Callable, Mapping
from hashlib import sha256
from typing import Any

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from . import _cose, _parse, _x509
from ._blocking import BlockingRuntime, complete
from ._process import in_openssl
from ._runtime import Runtime


class ClientCertificate:
    """For the policies user_cert and member_cert: the names of two PEM files."""

    def __init__(self, cert: str | os.PathLike[str], key: str | os.PathLike[str], password: bytes | None = None) -> None:
        self._cert, self._key, self._password = cert, key, password
        for file in cert, key:
            if b"-----BEGIN" not in _parse.read(file):
                raise ValueError(f"{file} is not PEM in UTF-8 or ASCII: if it is UTF-16 or DER, convert it")
        with in_openssl.get():
            self.add_to(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))

    def add_to(self, context: ssl.SSLContext) -> None:
        try:
            with in_openssl.get():
                context.load_cert_chain(self._cert, self._key, self._password or b"")  # with None, OpenSSL prompts
        except ssl.SSLError as error:
            raise ValueError(f"{self._cert} and {self._key} are no certificate and its key, or the password is wrong: {error}") from None


class Token:
    """For the policy jwt: a token, or a function that returns one for each request. With connect_async, the function may be async."""

    def __init__(self, token: str | Callable[[], str | Awaitable[str]]) -> None:
        self._token = token

    def header(self) -> str:
        return complete(self._header(BlockingRuntime()))

    async def _header(self, runtime: Runtime) -> str:
        token = self._token if isinstance(self._token, str) else await runtime.offload(self._token)
        if isinstance(token, Awaitable):
            token = await runtime.resolve(token)
        token = token.strip()
        if not re.fullmatch("[!-~]+", token):  # else the error of the HTTP library would show it
            raise ValueError("the token is empty, or has spaces or characters that are not ASCII")
        return f"Bearer {token}"


class Signer:
    """For the policy user_cose_sign1: signs each body. `headers` are protected headers of each message."""

    def __init__(
        self, cert: _parse.File, key: _parse.File, password: bytes | None = None, *, headers: Mapping[Any, Any] | None = None
    ) -> None:
        try:
            certificate = _x509.load(_parse.read(cert))
        except ValueError as error:
            raise ValueError(f"the signer's certificate: {error}") from None
        try:
            private = serialization.load_pem_private_key(_parse.text(_parse.read(key)).encode(), password)
        except (ValueError, TypeError, UnsupportedAlgorithm) as error:
            raise ValueError(f"the signer's key is not a private key in PEM, or the password is wrong: {error}") from None
        if not isinstance(private, ec.EllipticCurvePrivateKey) or not _cose.supports(private):
            raise ValueError("the signer's key must be on the curve P-256, P-384 or P-521")
        if private.public_key() != certificate.public_key():
            raise ValueError("the signer's key does not belong to its certificate")
        self._key, self._headers = private, dict(headers or {})
        self._kid = sha256(certificate.public_bytes(serialization.Encoding.DER)).hexdigest().encode()

    def sign(self, payload: bytes, headers: Mapping[Any, Any] | None = None) -> bytes:
        """Returns a COSE_Sign1 message."""
        chosen = {**self._headers, **(headers or {})}
        if _cose.ALG in chosen or _cose.KID in chosen:
            raise ValueError("the signer sets the protected headers 1 (alg) and 4 (kid): leave them out")
        return _cose.sign(self._key, {_cose.KID: self._kid, **chosen}, payload)


Auth = ClientCertificate | Token | Signer
