"""Makes older.json: OpenSSL's signatures with the algorithms of CCF 4 and 5."""

import datetime
import json

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

DATA = b"signed text"


def forms(key):
    name = x509.Name.from_rfc4514_string("CN=test")
    cert = x509.CertificateBuilder(
        name, name, key.public_key(), 1, datetime.datetime(2000, 1, 1), datetime.datetime(2200, 1, 1),
    ).add_extension(x509.BasicConstraints(True, None), True).sign(key, hashes.SHA256())
    return {
        "private": key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode(),
        "public": key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode(),
        "cert": cert.public_bytes(Encoding.PEM).decode(),
    }


def p1363(der):
    r, s = utils.decode_dss_signature(der)
    return f"{r:064x}{s:064x}"


r, k = rsa.generate_private_key(65537, 2048), ec.generate_private_key(ec.SECP256K1())
with open("older.json", "w") as f:
    json.dump({
        "data": DATA.decode(),
        "rsa": forms(r) | {"signatures": {
            f"SHA-{8 * h.digest_size}": r.sign(DATA, padding.PKCS1v15(), h).hex()
            for h in (hashes.SHA256(), hashes.SHA384(), hashes.SHA512())}},
        # Several, so that s is in both halves of its range.
        "k256": forms(k) | {"signatures": [p1363(k.sign(DATA, ec.ECDSA(hashes.SHA256()))) for _ in range(8)]},
    }, f, indent=1)
    f.write("\n")
