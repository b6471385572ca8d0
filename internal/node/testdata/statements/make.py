"""Writes the signed statements of this folder. Needs the packages cbor2 and cryptography."""

import base64
import hashlib
from datetime import datetime
from pathlib import Path

import cbor2
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils

ca, signer, stranger = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))


def certificate(subject, key):
    name = x509.Name.from_rfc4514_string
    builder = x509.CertificateBuilder(name("CN=ca"), name(subject), key.public_key(), 1, datetime(2025, 1, 1), datetime(2026, 1, 1))
    builder = builder.add_extension(x509.BasicConstraints(key is ca, None), True)
    return builder.sign(ca, hashes.SHA256()).public_bytes(serialization.Encoding.DER)


chain = [certificate("CN=releases", signer), certificate("CN=ca", ca)]


def write(name, key=signer, root=chain[1], iat=1750000000, svn=7):
    fingerprint = base64.urlsafe_b64encode(hashlib.sha256(root).digest()).decode().rstrip("=")
    claims = {1: f"did:x509:0:sha256:{fingerprint}::subject:CN:releases", 2: "synod", 6: iat, "svn": svn}
    header = cbor2.dumps({1: -7, 3: "application/octet-stream", 15: claims, 33: chain})
    payload = hashlib.sha256(b"next policy").digest()
    signature = key.sign(cbor2.dumps(["Signature1", header, b"", payload]), ec.ECDSA(hashes.SHA256()))
    signature = b"".join(n.to_bytes(32, "big") for n in utils.decode_dss_signature(signature))
    Path(__file__).with_name(name + ".cose").write_bytes(cbor2.dumps(cbor2.CBORTag(18, [header, {}, payload, signature])))


write("good")
write("other_key", key=stranger)
write("other_issuer", root=b"another CA")
write("late", iat=1800000000)
write("text_version", svn="7")
