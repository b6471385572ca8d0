#!/usr/bin/env python3
"""Write small services in the formats of CCF 4 to 7, and verify them with CCF's reader."""

import base64
import datetime
import hashlib
import hmac
import json
import os
import pathlib
import secrets
import shutil
import struct

import cbor2
import ccf.ledger
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

HERE = pathlib.Path(__file__).parent
GOV, INTERNAL = "public:ccf.gov.", "public:ccf.internal."
UNIT = bytes(8)
TIME = 1_750_000_000
PEM, DER = serialization.Encoding.PEM, serialization.Encoding.DER


def sha(b):
    return hashlib.sha256(b).digest()


def b64(b):
    return base64.b64encode(b).decode()


def u64(n):
    return struct.pack("<Q", n)


def sized(b):
    return u64(len(b)) + b


def padded(b):
    return b + bytes(-len(b) % 8)


def compact(value):
    return json.dumps(value, separators=(",", ":"), sort_keys=True).encode()


def public(key, encoding):
    return key.public_key().public_bytes(encoding, serialization.PublicFormat.SubjectPublicKeyInfo)


def private(key):
    return key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())


def box(key, iv, text, associated=None):
    """AES-GCM: the tag with the IV, and the ciphertext."""
    sealed = AESGCM(key).encrypt(iv, text, associated)
    return sealed[-16:] + iv, sealed[:-16]


def split(leaves):
    return 1 << (len(leaves) - 1).bit_length() - 1


def root(leaves):
    if len(leaves) == 1:
        return leaves[0]
    return sha(root(leaves[: split(leaves)]) + root(leaves[split(leaves) :]))


def path(leaves, i):
    """Steps from leaf i to the root: whether the sibling is on the left, and its hash."""
    if len(leaves) == 1:
        return []
    half = split(leaves)
    if i < half:
        return path(leaves[:half], i) + [[False, root(leaves[half:])]]
    return path(leaves[half:], i - half) + [[True, root(leaves[:half])]]


def serialised(leaves, first):
    out = struct.pack(">QQ", len(leaves) - first, first) + b"".join(leaves[first:])
    while first:
        out += root(leaves[first & first - 1 : first])
        first &= first - 1
    return out


def sign1(parts):
    return cbor2.dumps(cbor2.CBORTag(18, parts))


class Identity:
    def __init__(self, name, issuer=None):
        self.key = ec.generate_private_key(ec.SECP384R1())
        self.name = x509.Name.from_rfc4514_string("CN=" + name)
        start = datetime.datetime(2025, 1, 1)
        cert = (
            x509.CertificateBuilder((issuer or self).name, self.name, self.key.public_key(), 1, start, start.replace(year=2125))
            .add_extension(x509.BasicConstraints(issuer is None, None), True)
            .sign((issuer or self).key, hashes.SHA384())
        )
        self.cert = cert.public_bytes(PEM).decode()
        self.fingerprint = sha(cert.public_bytes(DER)).hex()
        self.kid = sha(public(self.key, DER)).hex()

    def cose(self, header, payload, detached=False):
        protected = cbor2.dumps({1: -35, **header}, canonical=True)
        signature = self.key.sign(cbor2.dumps(["Signature1", protected, b"", payload]), ec.ECDSA(hashes.SHA384()))
        r, s = utils.decode_dss_signature(signature)
        return [protected, {}, None if detached else payload, r.to_bytes(48, "big") + s.to_bytes(48, "big")]


MEMBER = Identity("member0")
ENCRYPTION = rsa.generate_private_key(65537, 2048)


class Service:
    def __init__(self, name, release):
        self.release, self.dir = release, HERE / name
        self.member = {"member_data": {"is_operator": True, "owner": "Microsoft Azure"}} if name == "managed" else {}
        shutil.rmtree(self.dir, ignore_errors=True)
        for part in ("ledger", "snapshots"):
            (self.dir / part).mkdir(parents=True)
        self.leaves, self.components, self.chunk, self.state, self.notes = [bytes(32)], {}, [], {}, []
        self.view_starts, self.signed, self.cose_only = [], 0, False

    def next(self):
        return f"{len(self.view_starts)}.{len(self.leaves)}"

    def frame(self, iv, head, blocks):
        """An entry with these blocks, by the names of their maps."""
        shown = head + b"".join(sized(n.encode()) + b for n, b in sorted(blocks.items()) if n.startswith("public:"))
        hidden = b"".join(sized(n.encode()) + b for n, b in sorted(blocks.items()) if not n.startswith("public:"))
        header, cipher = box(self.secret, iv, hidden, shown)
        body = header + sized(shown) + cipher
        return u64(len(body) << 16 | 1) + body

    def write(self, maps, claims=bytes(32)):
        """Values are bytes, JSON, or None to remove the key."""
        seqno, txid, blocks = len(self.leaves), self.next(), {}
        for name, rows in maps.items():
            written, removed, table = [], [], self.state.setdefault(name, {})
            for key, value in sorted(rows.items()):
                key = key if isinstance(key, bytes) else key.encode()
                if value is None:
                    removed.append(sized(key))
                    table.pop(key, None)
                else:
                    table[key] = (seqno, value if isinstance(value, bytes) else compact(value))
                    written.append(sized(key) + sized(table[key][1]))
            blocks[name] = bytes(16) + u64(len(written)) + b"".join(written) + u64(len(removed)) + b"".join(removed)
        nonce = hmac.digest(hmac.digest(self.secret, b"Commit Secret Label"[:8], "sha256"), txid.encode(), "sha256")
        evidence = f"ce:{txid}:{nonce.hex()}"
        head = b"\4" + u64(seqno) + claims + sha(evidence.encode()) + u64(0)
        self.chunk.append(self.frame(struct.pack("<QI", seqno, len(self.view_starts)), head, blocks))
        self.components[seqno] = [sha(self.chunk[-1]), evidence, claims]
        self.leaves.append(sha(sha(self.chunk[-1]) + sha(evidence.encode()) + claims))
        return seqno

    def sign(self):
        self.root = root(self.leaves)
        maps = {INTERNAL + "tree": {UNIT: serialised(self.leaves, self.signed)}}
        if not self.cose_only:
            self.signature = b64(self.node.key.sign(self.root, ec.ECDSA(utils.Prehashed(hashes.SHA256()))))
            record = {"cert": self.node.cert, "node": self.node.kid, "root": self.root.hex(), "sig": self.signature}
            maps[INTERNAL + "signatures"] = {UNIT: {**record, "seqno": len(self.leaves), "view": len(self.view_starts)}}
        if self.release >= 6:
            header = {4: self.identity.kid.encode(), 395: 2, 15: {1: "notes.example", 2: "ledger", 6: TIME}, "ccf.v1": {"txid": self.next()}}
            self.envelope = self.identity.cose(header, self.root, detached=True)
            maps[INTERNAL + "cose_signatures"] = {UNIT: b64(sign1(self.envelope))}
        self.signed = self.write(maps)

    def receipt(self, seqno):
        steps = path(self.leaves[: self.signed], seqno)
        if self.release >= 7:
            proof = cbor2.dumps({1: self.components[seqno], 2: steps})
            return sign1([self.envelope[0], {396: {-1: [proof]}}, None, self.envelope[3]])
        digest, evidence, claims = self.components[seqno]
        leaf = {"write_set_digest": digest.hex(), "commit_evidence": evidence, "claims_digest": claims.hex()}
        proof = [{"left" if left else "right": sibling.hex()} for left, sibling in steps]
        return compact({"cert": self.node.cert, "node_id": self.node.kid, "signature": self.signature, "leaf_components": leaf, "proof": proof})

    def end_chunk(self, committed=True):
        name, entries, at, table = f"ledger_{len(self.leaves) - len(self.chunk)}", b"".join(self.chunk), 8, b""
        for entry in self.chunk:
            table, at = table + struct.pack("<I", at), at + len(entry)
        if committed:
            (self.dir / "ledger" / f"{name}-{self.signed}.committed").write_bytes(u64(at) + entries + table)
        else:
            (self.dir / "ledger" / name).write_bytes(u64(0) + entries)
        self.chunk = []

    def snapshot(self):
        self.end_chunk()
        at, blocks = self.signed, {}
        for name, rows in self.state.items():
            blocks[name] = u64(at) + sized(b"".join(padded(sized(k)) + padded(sized(u64(n) + v)) for k, (n, v) in rows.items()))
        head = b"\1" + u64(at) + u64(0) + sized(self.leaves[at]) + sized(b"".join(map(u64, self.view_starts)))
        entry = self.frame(struct.pack("<QI", at, 1 << 31), head, blocks)
        maps = {INTERNAL + "snapshot_evidence": {UNIT: {"hash": sha(entry).hex(), "version": at}}}
        if self.release >= 7:
            maps[INTERNAL + "snapshot_status"] = {UNIT: {"timestamp": TIME, "version": at}}
        evidence = self.write(maps, sha(entry))
        self.sign()
        (self.dir / "snapshots" / f"snapshot_{at}_{evidence}.committed").write_bytes(entry + self.receipt(evidence))

    def status(self, status):
        return {GOV + "service.info": {UNIT: {**self.info, "status": status}}}

    def create(self, status, **info):
        """The rows that a new service and a recovered one have in common."""
        self.view_starts += [len(self.leaves)] * 2
        self.secret, self.identity = os.urandom(32), Identity("CCF Service")
        self.node = Identity("CCF Node", self.identity)
        self.info = {"cert": self.identity.cert, "current_service_create_txid": self.next(), "service_data": {"name": "notes"}, **info}
        quote = {"format": "OE_SGX_v1" if self.release == 4 else "Insecure_Virtual", "quote": "", "endorsements": ""}
        node = {"status": "Trusted", "quote_info": quote, "encryption_pub_key": public(ENCRYPTION, PEM).decode()}
        maps = {GOV + "nodes.info": {self.node.kid: node}, GOV + "nodes.endorsed_certificates": {self.node.kid: self.node.cert.encode()}}
        if self.release >= 7:
            maps[GOV + "service.signing_identities"] = {UNIT: {"kind": "X509_SPKI_DER", "value": b64(public(self.identity.key, DER))}}
        return maps | self.status(status)

    def request(self, kind, body):
        header = {4: MEMBER.fingerprint.encode(), "ccf.gov.msg.type": kind, "ccf.gov.msg.created_at": TIME}
        return MEMBER.cose(header, compact(body), detached=kind == "proposal" and self.release >= 7)

    def propose(self, name, args, effects):
        body = {"actions": [{"name": name, "args": args}]}
        request = self.request("proposal", body)
        proposal = sha(root(self.leaves) + sha(request[3])).hex()
        info = {"ballots": {}, "proposer_id": MEMBER.fingerprint, "state": "Accepted"}
        if self.release >= 6 or self.release == 5 and name == "set_rows":  # 5 uses both APIs
            info |= {"final_votes": {}, "vote_failures": {}}
        ended = {key.decode(): None for key in self.state.get(GOV + "proposals", {})}
        return self.write(effects | {
            GOV + "proposals": ended | {proposal: body},
            GOV + "proposals_info": ended | {proposal: info},
            GOV + "cose_history": {MEMBER.fingerprint: b64(sign1(request))},
            GOV + "cose_recent_proposals": {f"{TIME}:{sha(request[3]).hex()}": proposal},
        })

    def opening(self, link, endorsed, epoch, row):
        """The rows of the transaction that opens the service. The recovery threshold is 1."""
        limbs = b"".join(struct.pack("<I", secrets.randbelow(2**31 - 1)) for _ in range(10))
        wrapped = b"".join(box(HKDF(hashes.SHA256(), 32, None, limbs).derive(limbs), bytes(12), self.secret))
        share = ENCRYPTION.public_key().encrypt(struct.pack("<I", 1) + limbs, padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None))
        maps = self.status("Open") | {
            INTERNAL + "recovery_shares": {UNIT: {"wrapped_latest_ledger_secret": b64(wrapped), "encrypted_shares": {MEMBER.fingerprint: b64(share)}}},
            INTERNAL + "historical_encrypted_ledger_secret": {UNIT: {"next_version": self.view_starts[-1], **link}},
        }
        if self.release >= 6:
            endorsement = self.identity.cose({15: {6: TIME}, "ccf.v1": {"epoch.start.txid": "2.1", **epoch}}, public(endorsed.key, DER))
            row |= {"endorsement": b64(sign1(endorsement)), "endorsing_key": b64(public(self.identity.key, DER)), "endorsement_epoch_begin": "2.1"}
            maps[INTERNAL + "previous_service_identity_endorsement"] = {UNIT: row}
        if self.release >= 7:
            maps[INTERNAL + "sealed_shares"] = {UNIT: {"wrapped_latest_ledger_secret": b64(wrapped), "encrypted_wrapping_keys": {}}}
        return maps

    def start(self):
        member = MEMBER.fingerprint
        maps = self.create("Opening", recovery_count=0) | {
            GOV + "constitution": {UNIT: (HERE / "constitution.js").read_text()},
            GOV + "service.config": {UNIT: {"recovery_threshold": 1}},
            GOV + "members.certs": {member: MEMBER.cert.encode()},
            GOV + "members.encryption_public_keys": {member: public(ENCRYPTION, PEM)},
            GOV + "members.info": {member: {**self.member, "status": "Accepted"}},
        }
        if self.release < 7:
            maps[GOV + "members.acks"] = {member: {"state_digest": ""}}
        self.write(maps)
        self.sign()
        ack = {"state_digest": self.root.hex()}
        self.write({GOV + "members.acks": {member: ack}})
        ack["cose_sign1_req"] = b64(sign1(self.request("ack", ack if self.release == 4 else {"stateDigest": self.root.hex()})))
        self.write({GOV + "members.acks": {member: ack}, GOV + "members.info": {member: {**self.member, "status": "Active"}}})
        self.deploy()
        self.opened = self.propose("transition_service_to_open", {"next_service_identity": self.identity.cert}, self.opening({}, self.identity, {}, {}))

    def deploy(self):
        rows, effects = [["modules", "/notes.js", (HERE / "notes.js").read_text()]], {}
        for route, function, mode in (("PUT /notes", "write", "readwrite"), ("GET /notes", "read", "readonly"), ("GET /past", "past", "historical")):
            endpoint = {"js_module": "notes.js", "js_function": function, "mode": mode, "forwarding_required": "sometimes", "authn_policies": [], "openapi": {}}
            rows.append(["endpoints", route + "/{id}", compact(endpoint).decode()])
        for table, key, value in rows:
            effects.setdefault(GOV + table, {})[key] = value.encode()
        self.propose("set_rows", {"rows": rows}, effects)

    def recover(self):
        """A recovery by CCF 7, which deletes the old nodes."""
        self.end_chunk()
        identity, node, secret, end, last_root = self.identity, self.node, self.secret, f"2.{self.signed}", self.root
        maps = self.create("Recovering", recovery_count=1, previous_service_identity_version=1)
        maps[GOV + "nodes.info"][node.kid] = maps[GOV + "nodes.endorsed_certificates"][node.kid] = None
        maps[GOV + "service.previous_service_identity"] = {UNIT: identity.cert}
        maps[INTERNAL + "previous_service_last_signed_root"] = {UNIT: last_root.hex()}
        self.write(maps)
        self.sign()
        identities = {"previous_service_identity": identity.cert, "next_service_identity": self.identity.cert}
        self.propose("transition_service_to_open", identities, self.status("WaitingForRecoveryShares"))
        link = {"encrypted_data": b64(b"".join(box(self.secret, os.urandom(12), secret))), "version": 1, "previous_secret_stored_version": self.opened}
        epoch = {"epoch.end.txid": end, "epoch.end.merkle.root": last_root}
        self.write(self.opening({"previous_ledger_secret": link}, identity, epoch, {"endorsement_epoch_end": end, "previous_version": self.opened}))

    def note(self):
        note = {"id": str(len(self.notes)), "text": f"note {len(self.notes)} of CCF {self.release}", "tx": self.next()}
        self.notes.append(note)
        seqno = self.write({"notes": {note["id"]: note["text"].encode()}})
        self.sign()
        return seqno

    def configuration(self):
        members = [{"certificate_file": "member0_cert.pem", "encryption_public_key_file": "member0_enc_pubk.pem"}]
        config = {
            "network": {"node_to_node_interface": {"bind_address": "127.0.0.1:8081"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:8000"}}},
            "command": {"type": "Start", "start": {"constitution_files": ["constitution.js"], "members": members}},
            "ledger": {"directory": "/ccf/ledger", "chunk_size": "2MB"},
            "snapshots": {"directory": "/ccf/snapshots"},
            "worker_threads": 2,
        }
        if self.release == 4:
            config["enclave"] = {"file": "libjs_generic.enclave.so.signed", "type": "Release", "platform": "SGX"}
        elif self.release < 7:
            config["enclave"] = {"file": "libjs_generic.virtual.so", "type": "Virtual", "platform": "Virtual"}
        return config

    def verify(self):
        validator = ccf.ledger.LedgerValidator()
        for tx in ccf.ledger.Ledger([str(self.dir / "ledger")], committed_only=False).transactions():
            validator.add_transaction(tx)
        assert validator.last_verified_txid().seqno == self.signed
        for file in (self.dir / "snapshots").iterdir():
            ccf.ledger.Snapshot(str(file))


def main():
    (HERE / "member0_cert.pem").write_text(MEMBER.cert)
    (HERE / "member0_privk.pem").write_bytes(private(MEMBER.key))
    (HERE / "member0_enc_privk.pem").write_bytes(private(ENCRYPTION))
    (HERE / "member0_enc_pubk.pem").write_bytes(public(ENCRYPTION, PEM))
    for folder, release in (("4", 4), ("5", 5), ("6", 6), ("7", 7), ("managed", 4)):
        s = Service(folder, release)
        s.start()
        s.note()
        s.snapshot()
        if release == 7:
            s.cose_only = True
            s.note()
            s.recover()
            s.write({INTERNAL + "snapshot_create": {UNIT: UNIT}})
            s.note()
            s.snapshot()
        (s.dir / ("receipt.cose" if release == 7 else "receipt.json")).write_bytes(s.receipt(s.note()))
        s.end_chunk(committed=False)
        (s.dir / "service_cert.pem").write_text(s.identity.cert)
        for name, value in (("notes.json", s.notes), ("config.json", s.configuration())):
            (s.dir / name).write_text(json.dumps(value, indent=2) + "\n")
        s.verify()


if __name__ == "__main__":
    main()
