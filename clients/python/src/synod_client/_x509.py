"""Certificates and their keys. Dates and names are not checked here."""

from hashlib import sha256

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from . import _parse
from ._process import in_openssl


def load(data: bytes | str) -> x509.Certificate:
    """Reads the first certificate of a file in PEM or DER, or raises ValueError."""
    try:
        if isinstance(data, bytes) and data[:1] == b"\x30" and data[1:2] >= b"\x80":
            cert = x509.load_der_x509_certificate(data)
        else:
            cert = x509.load_pem_x509_certificate(_parse.text(data).encode())
        cert.public_key(), cert.extensions  # both are parsed on first use
    except (ValueError, UnsupportedAlgorithm, x509.InvalidVersion, x509.DuplicateExtension, x509.UnsupportedGeneralNameType):
        raise ValueError("it is not a certificate in PEM or DER, or is damaged") from None
    return cert


def service(data: bytes | str) -> x509.Certificate:
    """Reads the certificate that the caller trusts."""
    try:
        cert = load(data)
        key(cert)
    except ValueError as error:
        raise ValueError(f"the service certificate: {error}") from None
    return cert


def pem(cert: x509.Certificate) -> str:
    return cert.public_bytes(serialization.Encoding.PEM).decode()


def key(cert: x509.Certificate) -> ec.EllipticCurvePublicKey:
    public = cert.public_key()
    if not isinstance(public, ec.EllipticCurvePublicKey):
        raise ValueError("its key is not an elliptic curve key")  # noqa: TRY004 (the data is wrong, not an argument)
    return public


def spki(cert: x509.Certificate) -> bytes:
    return cert.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)


def fingerprint(cert: x509.Certificate) -> str:
    return sha256(spki(cert)).hexdigest()


def is_ca(cert: x509.Certificate) -> bool:
    return any(isinstance(e.value, x509.BasicConstraints) and e.value.ca for e in cert.extensions)


def may_endorse(cert: x509.Certificate) -> bool:
    return is_ca(cert) and all(e.value.key_cert_sign for e in cert.extensions if isinstance(e.value, x509.KeyUsage))


def signed_by(cert: x509.Certificate, issuer: x509.Certificate) -> bool:
    try:
        algorithm = cert.signature_hash_algorithm
        if not isinstance(algorithm, (hashes.SHA256, hashes.SHA384, hashes.SHA512)):
            return False
        with in_openssl.get():
            key(issuer).verify(cert.signature, cert.tbs_certificate_bytes, ec.ECDSA(algorithm))
    except (InvalidSignature, UnsupportedAlgorithm, ValueError):
        return False
    return True


def is_node_of(cert: x509.Certificate, issuer: x509.Certificate) -> bool:
    """Whether the service's key has signed a node's certificate directly.

    After a recovery, anybody gets a CA certificate for the previous key. Neither that key nor
    one that it has certified may pass for a node.
    """
    return not is_ca(cert) and signed_by(cert, issuer)
