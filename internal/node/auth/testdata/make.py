"""Makes curves.json: for each curve a token by PyJWT, and governance messages by cbor2 and OpenSSL.

algorithms.json has PyJWT's tokens for the other algorithms.
"""

import base64
import datetime
import json

import cbor2
import jwt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa, utils


def message(key, digest, alg):
    header = cbor2.dumps({1: alg, 4: b"k", "ccf.gov.msg.created_at": 1})
    pair = utils.decode_dss_signature(key.sign(cbor2.dumps(["Signature1", header, b"", b"x"]), ec.ECDSA(digest)))
    signature = b"".join(n.to_bytes((key.key_size + 7) // 8, "big") for n in pair)
    return base64.b64encode(cbor2.dumps(cbor2.CBORTag(18, [header, {}, b"x", signature]))).decode()


def entry(curve, digest, alg, other):
    key, name = ec.generate_private_key(curve), x509.Name.from_rfc4514_string("CN=test")
    cert = x509.CertificateBuilder(
        name, name, key.public_key(), 1, datetime.datetime(2000, 1, 1), datetime.datetime(2200, 1, 1)).sign(key, digest)
    return {
        "cert": cert.public_bytes(serialization.Encoding.PEM).decode(),
        "token": jwt.encode({"iss": "i", "exp": 9999999999}, key, f"ES{8 * digest.digest_size}", {"kid": "k"}),
        "message": message(key, digest, alg),
        "misnamed": message(key, digest, other),
    }


with open("curves.json", "w") as f:
    json.dump([
        entry(ec.SECP256R1(), hashes.SHA256(), -9, -51),
        entry(ec.SECP384R1(), hashes.SHA384(), -51, -52),
        entry(ec.SECP521R1(), hashes.SHA512(), -52, -9),
    ], f, indent=1)
    f.write("\n")


def tokens(key, algorithms):
    spki = key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return {
        "key": base64.b64encode(spki).decode(),
        "tokens": {alg: jwt.encode({"iss": "i", "exp": 9999999999}, key, alg, {"kid": "k"}) for alg in algorithms},
    }


with open("algorithms.json", "w") as f:
    json.dump([
        tokens(rsa.generate_private_key(65537, 2048), ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]),
        tokens(ed25519.Ed25519PrivateKey.generate(), ["EdDSA"]),
    ], f, indent=1)
    f.write("\n")
