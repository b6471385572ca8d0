"""What a client remembers of a service. The JSON is the same in all languages."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from . import _parse, _x509
from .errors import ReceiptError, StateError
from .roots import SignedRoot

_MEMBERS = "-----BEGIN SYNOD MEMBERS-----"


@dataclass(frozen=True)
class State:
    """The trusted identity, and the newest signed root."""

    service_certificate: str
    #: The fingerprints of earlier identities. The client refuses to go back to these; it trusts nothing because of them.
    previous: tuple[str, ...] = ()
    #: Whether the service has shown hardware evidence. It must then always do so.
    hardware: bool = False
    root: SignedRoot | None = None
    #: The members and keepers that have replaced those of a trust file. It is opaque. In JSON, it follows the certificate.
    members: str = ""

    @property
    def fingerprint(self) -> str:
        """The SHA-256 of the service's public key, in hex."""
        return _fingerprint(self.service_certificate)

    @classmethod
    def parse(cls, text: bytes | str) -> State:
        """Reads JSON, or raises StateError."""
        try:
            return cls.from_dict(_parse.document(text))
        except ValueError as error:
            raise StateError(f"the state is damaged: {error}", "state") from None

    @classmethod
    def from_dict(cls, value: object) -> State:
        """Is `parse` for decoded JSON."""
        try:
            found = _parse.fields(value, ("version", "service_certificate"), ("previous", "hardware", "root"))
            listed = [] if found.get("previous") is None else _parse.field(found, "previous", list)
            certificate, begin, rest = _parse.field(found, "service_certificate", str).partition(_MEMBERS)
            state = cls(
                _x509.pem(_x509.service(certificate)),
                tuple(_parse.digest(item).hex() for item in listed),
                _parse.typed(found.get("hardware", False), bool, "field hardware"),
                SignedRoot.from_dict(found.get("root")),
                begin + rest,
            )
            _seen_at(state.members)  # refuses a damaged block
            if state.root:
                state.root.verify(state.service_certificate)
        except (ValueError, ReceiptError) as error:
            raise StateError(f"the state is damaged: {error}", "state") from None
        return state

    def to_dict(self) -> dict[str, Any]:
        certificate = self.service_certificate + self.members
        value = {"version": 1, "service_certificate": certificate, "previous": list(self.previous), "hardware": self.hardware}
        return value | ({"root": self.root.to_dict()} if self.root else {})

    def to_json(self) -> str:
        return json.dumps(self.to_dict())


def _seen_at(members: str) -> int:
    """Returns the size of the root at which a client saw these members, or raises ValueError."""
    if not members:
        return 0
    body = members.removeprefix(_MEMBERS).partition("-----")[0]
    return _parse.field(_parse.document(base64.b64decode(body)), "at", int)


@lru_cache(maxsize=16)
def _fingerprint(certificate: str) -> str:
    return _x509.fingerprint(_x509.service(certificate))
