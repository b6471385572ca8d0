"""pyscitt's client against a sandbox with examples/registry, and verify.py against true and changed proofs.

Runs in the sandbox's directory. Leaves the entries and files that registry.mjs uses.
"""

import base64
import contextlib
import io
import json
import os
import subprocess
import sys
from hashlib import sha256
from pathlib import Path

import ccf.receipt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from loguru import logger
from pyscitt import crypto
from pyscitt.cli.main import main as scitt
from pyscitt.client import Client, ServiceError
from pyscitt.verify import StaticTrustStore, verify_transparent_statement

sys.path.insert(0, sys.argv[1])
import verify

logger.remove()
client = Client(os.environ["SYNOD_URL"], cacert=os.environ["SYNOD_SERVICE_CERT"], wait_time=0.05)


def propose(action, members=("member0", "member1"), **args):
    """Returns the output of the command."""
    command = ["synod", "proposal", "create", "-", "--vote", *(f"--as={member}" for member in members)]
    proposal = json.dumps({"actions": [{"name": action, "args": args}]})
    return subprocess.run(command, input=proposal, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout


def refused(code, call, *args):
    try:
        call(*args)
    except ServiceError as error:
        assert error.code == code, error
    else:
        raise AssertionError(f"not refused with {code}")


ca_key, _ = crypto.generate_keypair("ec")
ca = crypto.generate_cert(ca_key, ca=True)
issuer = f"did:x509:0:sha256:{crypto.get_cert_fingerprint_b64url(ca)}::subject:CN:releases"


def signer(key, algorithm):
    chain = [crypto.generate_cert(key, issuer=(ca, ca_key), cn="releases"), ca]
    return crypto.Signer(key, issuer=issuer, algorithm=algorithm, x5c=chain)


def ec_key(curve):
    pem = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    return ec.generate_private_key(curve).private_bytes(*pem).decode()


rsa_key, _ = crypto.generate_keypair("rsa")
signers = [signer(rsa_key, f"PS{bits}") for bits in (256, 384, 512)] + [
    signer(ec_key(curve()), algorithm)
    for curve, algorithm in ((ec.SECP521R1, "ES512"), (ec.SECP384R1, "ES384"), (ec.SECP256R1, "ES256"))
]


def sign(subject, payload=b'{"version": "1.0"}', by=signers[-1], content_type="application/json", **more):
    return crypto.sign_statement(by, payload, content_type, subject, cwt=True, **more)


# Only a majority changes the rules, and only with arguments that mean what they say.
refused("PolicyFailed", client.submit_signed_statement, sign("first"))
assert "Open" in propose("set_registry_issuer", ["member0"], issuer=issuer, name="Alone")
for args, message in (
    ({"subject": ["a"]}, "subject is not an argument"),
    ({"subjects": []}, "1 to 64 items"),
    ({"subjects": ["*.exe"]}, "only be at the end"),
    ({"issuer": issuer.split("::")[0]}, "must be did:x509"),
):
    assert message in propose("set_registry_issuer", **{"issuer": issuer, "name": "Acme", **args}), args
refused("PolicyFailed", client.submit_signed_statement, sign("first"))
assert "Accepted" in propose("set_registry_issuer", issuer=issuer, name="Acme", subjects=["pkg:npm/@acme/*"])
refused("PolicyFailed", client.submit_signed_statement, sign("pkg:npm/left-pad"))
assert "Accepted" in propose("remove_registry_issuer", issuer=issuer)
refused("PolicyFailed", client.submit_signed_statement, sign("pkg:npm/@acme/widget"))
assert "Accepted" in propose("set_registry_issuer", issuer=issuer, name="Müller & <b>Söhne</b>")

Path("trust").mkdir()
Path("trust/keys.cbor").write_bytes(client.get("/.well-known/scitt-keys").content)
trust = StaticTrustStore.load(Path("trust"))
(key,) = client.get_scitt_keys()
assert client.get_scitt_key(key[2]) == key
assert [jwk["kid"] for jwk in client.get_jwks()["keys"]] == [key[2].decode()]

statements, txids, checkpoints = [], [], [client.post("/checkpoints", retry_on=[503]).json()]


def registered(statement, txid):
    transparent = client.get_transparent_statement(txid)
    (details,) = verify_transparent_statement(transparent, trust, statement)
    assert details["regtxid"] == txid, (details, txid)
    statements.append(statement)
    txids.append(txid)
    checkpoints.append(client.post("/checkpoints", retry_on=[503]).json())


for by in signers:
    statement = sign("pkg:npm/@acme/widget", json.dumps({"signed with": by.algorithm}).encode(), by)
    registered(statement, client.submit_signed_statement_and_wait(statement).tx)

for submit in (client.submit_signed_statement_and_wait_for_receipt, client.submit_signed_statement_wait_for_commit):
    statement = sign(f"pkg:npm/@acme/tool-{len(txids)}")
    done = submit(statement)
    ccf.receipt.verify_cose(done.response_bytes, trust.get_key(done.response_bytes), sha256(statement).digest())
    registered(statement, done.tx)
    assert submit(statement).tx == done.tx  # after the transaction of a checkpoint

# What nobody has signed is dropped.
registered(sign("note"), client.submit_signed_statement_and_wait(sign("note", uhdr={"unsigned": "text"})).tx)

room = 512 * 1024 - (len(sign("large", bytes(70_000))) - 70_000)
refused("PayloadTooLarge", client.submit_signed_statement, sign("large", b"\xff" * (room + 1)))
markup = '<img src=x onerror="document.title=1"></script>'
for statement in (sign("large", b"\xff" * room), sign(markup, markup.encode(), content_type="text/html")):
    registered(statement, client.submit_signed_statement_and_wait(statement).tx)

assert list(client.enumerate_statements()) == txids
start, end = (int(txid.split(".")[1]) for txid in (txids[2], txids[4]))
assert list(client.enumerate_statements(start=start, end=end)) == txids[2:5]
refused("ResourceNotFound", client.get_receipt, client.get("/rules").json()["issuers"][0]["vote"])
refused("ResourceNotFound", client.get_receipt, f"1.{start}")
refused("ResourceNotFound", client.get_receipt, "0.0")

Path("last.cose").write_bytes(client.get_transparent_statement(txids[-1]))
with contextlib.redirect_stdout(io.StringIO()) as printed:
    scitt(["pretty-receipt", "last.cose"])
    scitt(["split-payload", "last.cose", "--out", "payload.txt"])
assert txids[-1] in printed.getvalue() and Path("payload.txt").read_text() == markup


def verdict(command, *contents):
    """Runs verify.py on files with these contents, and returns its line."""
    names = [f"input{i}" for i in range(len(contents))]
    for name, content in zip(names, contents):
        Path(name).write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
    sys.argv = ["verify.py", command, "--trust", "trust", *names]
    try:
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            verify.main()
    except SystemExit as stop:
        return stop.code
    return printed.getvalue()


def proves(*args):
    line = verdict(*args)
    assert line.startswith(("Proven: ", "NOT proven: ")), line
    return line.startswith("Proven")


def flipped(text):
    return ("1" if text[0] == "0" else "0") + text[1:]


def damaged(proof):
    path = proof["path"]
    for at in range(len(path)):
        yield {**proof, "path": [*path[:at], flipped(path[at]), *path[at + 1 :]]}
        yield {**proof, "path": path[:at] + path[at + 1 :]}
    yield {**proof, "path": [*path, "00" * 32]}


# The service builds its proofs by recursion, and verify.py follows the loops of RFC 9162.
for size, newer in enumerate(checkpoints):
    for index in range(size + 1):
        proof = client.get("/proofs/consistency", params={"from": index, "to": size}).json()
        assert proves("consistency", checkpoints[index], newer, proof), proof
        if size in (4, 7):
            assert not any(proves("consistency", checkpoints[index], newer, wrong) for wrong in damaged(proof)), proof
    for index in range(size):
        proof = client.get("/proofs/inclusion", params={"index": index, "size": size}).json()
        assert proves("inclusion", statements[index], newer, proof), proof
        if size in (4, 7):
            others = [*damaged(proof), {**proof, "index": index + 1}, {**proof, "index": index - 1}]
            assert not any(proves("inclusion", statements[index], newer, wrong) for wrong in others), proof
            assert not proves("inclusion", statements[index + 1], newer, proof)

older, newer = checkpoints[3], checkpoints[7]
proof = client.get("/proofs/consistency", params={"from": 3, "to": 7}).json()
receipt = base64.b64decode(older["receipt"])
for forged in (
    {**older, "root": flipped(older["root"])},
    {**older, "size": 2},
    {**older, "receipt": newer["receipt"]},
    {**older, "receipt": base64.b64encode(receipt[:-1] + bytes([receipt[-1] ^ 1])).decode()},
):
    assert "no trusted key has signed" in verdict("consistency", forged, newer, proof), forged
assert not proves("consistency", newer, older, {**proof, "from": 7, "to": 3})
for unreadable in (b"", b"[]", b"7", {"error": {"code": "TransactionNotCached"}}, newer):
    assert not proves("consistency", older, newer, unreadable)
for encoding in ("utf-8-sig", "utf-16"):  # as PowerShell saves files
    assert proves("consistency", older, newer, json.dumps(proof).encode(encoding))

Path("upload.cose").write_bytes(sign("pkg:npm/@acme/widget?arch=arm&os=linux"))
print(f"{len(txids)} entries")
