"""The keys to which a trust file leads."""

from dataclasses import dataclass

from cryptography import x509

from . import _x509
from .txid import TxID


@dataclass(frozen=True)
class EarlierKey:
    """A key from before a recovery. It counts only for the transactions that the recovery has kept."""

    certificate: str  # PEM
    epoch: tuple[TxID, TxID]  # the first and the last of them


@dataclass(frozen=True)
class TrustFile:
    """The result of `parse_trust_file`. The offline functions take it in the place of a service certificate."""

    #: Of the newest key, in PEM.
    service_certificate: str
    earlier: tuple[EarlierKey, ...]


#: A service certificate in PEM, or a trust file.
TrustedService = bytes | str | TrustFile


def keys_of(service: TrustedService) -> tuple[x509.Certificate, tuple[EarlierKey, ...]]:
    if isinstance(service, TrustFile):
        return _x509.service(service.service_certificate), service.earlier
    return _x509.service(service), ()
