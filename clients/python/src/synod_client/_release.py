"""Keeps writes away from nodes that are too old. Reads still go there, so that people can save their data."""

import re

from . import _parse
from ._attempt import Refused, code_of
from .errors import ConnectError
from .result import Result

_OLDEST = (0, 6, 0)  # the same as Release in the Go package internal/base/oldest


def refuse_if_old(response: Result) -> None:
    """Judges a response of /node/version. Any other version than Synod's passes, because CCF's nodes have their own."""
    if (response.status == 503 and response.headers.get("retry-after")) or code_of(response) == "SessionConsistencyLost":
        raise Refused(response)
    found = re.match(r"synod-([0-9]{1,9})\.([0-9]{1,9})\.([0-9]{1,9})", _version_in(response))
    if found and tuple(map(int, found.groups())) < _OLDEST:
        oldest = ".".join(map(str, _OLDEST))
        raise ConnectError(
            f'the node runs "{found[0]}", and this release works only with Synod {oldest} or newer. '
            f"The request was not sent: upgrade the service to {oldest} first, with the programs and the manual of {oldest}. "
            "Or stop all its nodes, and recover the service from their files with this release (docs/operate/upgrade.md)",
            "unsupported",
        )


def _version_in(response: Result) -> str:
    """Returns "" for a response without a version: an interface or a gateway need not serve this path."""
    try:
        return str(_parse.document(response.body).get("ccf_version", ""))
    except ValueError:
        return ""
