"""Recognizes the one case in which a trust file leaves the verifier nothing to decide.

The file names no code, and the service still has its key, its members and its history, on virtual nodes. Then all
rests on that key, as with a pin. Nothing here refuses or warns: whatever is not exactly so goes to the verifier.
internal/trust/testdata/unchanged.json holds both to that.
"""

import base64
import json
import re
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from hashlib import sha256
from typing import Any

from cryptography import x509

from . import _parse, _x509
from .errors import ReceiptError
from .result import Result
from .roots import SignedRoot, parse_proof, verify_consistency
from .state import State

_MEMBERS_MAX, _NODES_MAX = 500, 1000
_DAY, _NOTICE = timedelta(days=1), timedelta(days=30)
_DIGEST, _MEASUREMENT = '"[0-9a-f]{64}"', '"Insecure hard-coded virtual measurement v1"'
_VIRTUAL_EVIDENCE = rf'\{{"host_data":{_DIGEST},"measurement":{_MEASUREMENT},"report_data":"(.{{44}})"\}}'
_VIRTUAL_JOIN_POLICY = (
    re.escape('{"sgx":{"measurements":[]},"snp":{"hostData":{},"measurements":[],"tcbVersions":{},"uvmEndorsements":{}},')
    + rf'"virtual":\{{"hostData":\[{_DIGEST}(,{_DIGEST})*\],"measurements":\[{_MEASUREMENT}\]\}}\}}'
)

# What the verifier reads of a member and of the service. It warns if one of these has another type.
_Shape = dict[str, Any]
_MEMBER: _Shape = {
    "memberId": str,
    "status": str,
    "memberData": object,
    "certificate": str,
    "publicEncryptionKey": str,
    "recoveryRole": str,
    "keeper": {"key": str, "since": int, "revoked": int},
    "admitted": bool,
}
_INFO: _Shape = {
    "status": str,
    "certificate": str,
    "recoveryCount": int,
    "configuration": {
        "recoveryThreshold": int,
        "maximumNodeCertificateValidityDays": int,
        "maximumServiceCertificateValidityDays": int,
        "recentCoseProposalsWindowSize": int,
    },
    "coseOnlySignatures": {"chosen": bool},
}

_Get = Callable[[str], Awaitable[Result]]


async def unchanged(policy: bytes, peer: x509.Certificate, state: State | None, linked: bool, now: datetime, get: _Get) -> State | None:
    """Returns the identity, or None if the verifier must decide. Unless the state is linked, its root extends the floor."""
    try:
        file = _consortium(policy)
        key = State(file["service_certificate"]).fingerprint
        previous = state.previous if state else ()
        # Nobody has signed the state, so it can only send the case to the verifier.
        _need(state is None or (state.fingerprint == key and key not in previous and not state.hardware and not state.members))
        service = _service(await _json(get, "/node/network"), key, peer, now)
        await _need_virtual(get, peer)
        await _need_same_members(get, file)
        root = None if state and linked else await _root_after(get, SignedRoot.from_dict(file["floor"]), service)
    except (ValueError, ReceiptError):
        return None
    return State(service, previous, root=root)


def _need(condition: object) -> None:
    if not condition:
        raise ValueError("the verifier must decide")


async def _body(get: _Get, path: str) -> bytes:
    result = await get(path)
    _need(result.status == 200)
    return result.body


async def _json(get: _Get, path: str) -> dict[str, Any]:
    return _document(await _body(get, path))


def _document(data: bytes) -> dict[str, Any]:
    _need(data.startswith(b"{"))  # no byte-order mark
    found = _parse.document(data)
    json.dumps(found, allow_nan=False)  # Python reads NaN, and the verifier refuses it
    return found


def _need_spelling(found: dict[str, Any], *names: str) -> None:
    """The verifier also reads these fields in upper case, so an object may have them only as they are spelled here."""
    folded = {name.casefold() for name in names}
    _need(all(name in names or name.casefold() not in folded for name in found))


async def _governance(get: _Get, resource: str) -> dict[str, Any]:
    data = await _body(get, f"/gov/service/{resource}?api-version=2024-07-01")
    found = _document(data)
    _need(b"-" not in re.sub(rb'"[^"\\]*(?:\\.[^"\\]*)*"', b"", data))  # Python reads -0 as 0, and the verifier refuses it
    return found


def _need_shape(value: object, shape: _Shape) -> dict[str, Any]:
    """Each field may also be missing or null."""
    found = _parse.typed(value, dict, "an object")
    _need_spelling(found, *shape)
    for name, kind in shape.items():
        field = found.get(name)
        if field is None or kind is object:
            continue
        if isinstance(kind, dict):
            _need_shape(field, kind)
        else:
            _need(type(field) is kind and (kind is not int or field < 2**64))
    return found


def _self_signed(text: str) -> x509.Certificate:
    cert = _x509.service(text)
    _need(_x509.pem(cert) == text and _x509.signed_by(cert, cert))
    return cert


def _consortium(policy: bytes) -> dict[str, Any]:
    """Reads a trust file that has only what synod trust write puts there by itself."""
    whole = _parse.fields(_document(policy), ("format", "service_keys", "consortium"))
    file = _parse.fields(whole["consortium"], ("service_certificate", "members", "threshold", "floor", "shareholders"), ("open_proposals",))
    key = _x509.fingerprint(_self_signed(_parse.field(file, "service_certificate", str)))
    _need(whole["format"] == "synod attestation policy 1" and whole["service_keys"] == [{"value": key}])
    members = _parse.array(file["members"], _MEMBERS_MAX, "members")
    for member in members:
        _parse.fields(member, ("key",), ("keeper", "comment"))
        _parse.typed(member.get("comment", ""), str, "comment")
        _parse.digest(member.get("keeper", member["key"]))
    _need(len({_parse.digest(member["key"]) for member in members}) == len(members))
    _need(len(members) // 2 < _parse.field(file, "threshold", int) <= len(members))
    for proposal in _parse.typed(file.get("open_proposals", []), list, "open_proposals"):
        _parse.digest(proposal)  # an open activation is no digest
    SignedRoot.from_dict(file["floor"]).verify(file["service_certificate"])
    return file


def _service(network: dict[str, Any], key: str, peer: x509.Certificate, now: datetime) -> str:
    """Returns the present certificate of the open service whose node the peer is."""
    _need_spelling(network, "service_certificate", "service_status", "pq_service_certificate")
    service = _self_signed(_parse.field(network, "service_certificate", str))
    _need(_x509.fingerprint(service) == key and _x509.is_node_of(peer, service))
    _need(network.get("service_status") == "Open" and "pq_service_certificate" not in network)
    for cert in service, peer:
        begin, end = cert.not_valid_before_utc, cert.not_valid_after_utc
        notice = (end - begin) / 3 if end - begin <= _DAY else _NOTICE  # the verifier warns from then on
        _need(begin <= now < end - notice)
    return _x509.pem(service)


async def _need_virtual(get: _Get, peer: x509.Certificate) -> None:
    _need(_virtual_node(await _json(get, "/node/attestations/self")) == _x509.fingerprint(peer))
    listed = _parse.fields(await _json(get, "/node/attestations"), ("attestations",))
    _need([_virtual_node(node) for node in _parse.array(listed["attestations"], _NODES_MAX, "attestations")])
    join_policy = await _body(get, "/gov/service/join-policy?api-version=2024-07-01")
    _need(re.fullmatch(_VIRTUAL_JOIN_POLICY, join_policy.decode()))


def _virtual_node(value: object) -> str:
    """Returns the ID of a node with virtual evidence for its own key."""
    node = _parse.fields(value, ("node_id", "format", "raw", "endorsements"), ("measurement",))
    node_id = _parse.digest(node["node_id"])
    evidence = re.fullmatch(_VIRTUAL_EVIDENCE, _parse.from_base64(node["raw"]).decode())
    _need(evidence and evidence[1] == _parse.to_base64(node_id) and node["format"] == "Insecure_Virtual" and node["endorsements"] == "")
    return node_id.hex()


async def _need_same_members(get: _Get, file: dict[str, Any]) -> None:
    listed = _parse.fields(await _governance(get, "members"), ("value",))
    signers, holders = [], []
    for item in _parse.field(listed, "value", list):
        member = _need_shape(item, _MEMBER)
        key = _x509.fingerprint(_x509.load(_parse.field(member, "certificate", str)))
        keeper, data = _parse.optional(member, "keeper", dict) or {}, _parse.optional(member, "memberData", dict) or {}
        _need(not keeper.get("revoked"))
        if not _parse.optional(data, "is_operator", bool):
            signers.append((key, _parse.optional(keeper, "key", str) or ""))
        encryption_key = _parse.optional(member, "publicEncryptionKey", str)
        if encryption_key:
            der = base64.b64decode(re.sub("-----[A-Z ]+-----", "", encryption_key))
            holders.append(f"{key} {_parse.field(member, 'recoveryRole', str)} {sha256(der).hexdigest()}\n")
    _need(sorted(signers) == sorted((member["key"], member.get("keeper", "")) for member in file["members"]))
    info = _need_shape(await _governance(get, "info"), _INFO)
    configuration = _parse.field(info, "configuration", dict)
    threshold = _parse.field(configuration, "recoveryThreshold", int)
    _need(sha256(f"{threshold}\n{''.join(sorted(holders))}".encode()).hexdigest() == file["shareholders"])


async def _root_after(get: _Get, floor: SignedRoot, service: str) -> SignedRoot:
    newest = await _json(get, f"/node/root?since={floor.size}")
    _need_spelling(newest, "root", "proof")
    root = SignedRoot.from_dict(newest.get("root"))
    root.verify(service)
    _need(root.size >= floor.size)
    verify_consistency(floor, root, parse_proof(newest.get("proof", [])))
    return root
