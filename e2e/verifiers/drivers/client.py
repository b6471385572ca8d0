"""Runs the Python client's verifiers for the tests in e2e/verifiers."""

import base64
import json
import sys
from contextlib import closing
from typing import Any

import synod_client

Object = dict[str, Any]


def verify(request: Object) -> Object:
    data = base64.b64decode(request["data"])
    certificate: Any = request["certificate"].encode() if "certificate" in request else None
    match request["operation"]:
        case "connect":
            options = {"service_certificate": certificate, "policy": request.get("policy"), "state": request["state"]}
            with closing(synod_client.connect(request["url"], **options)) as service:
                return {"root": service.sync().to_dict(), "fingerprint": service.state.fingerprint}
        case "root":
            older, newer = synod_client.SignedRoot.parse(request["older"]), synod_client.SignedRoot.parse(data)
            newer.verify(certificate)
            synod_client.verify_consistency(older, newer, [bytes.fromhex(step) for step in request["proof"]])
            return newer.to_dict()
        case "fork":
            fork = synod_client.Fork.parse(data)
            fork.verify(certificate)
            return {"older": fork.older.to_dict(), "newer": fork.newer.to_dict()}
        case kind:
            claims = request["claims"].encode() if "claims" in request else None
            proven = getattr(synod_client, f"verify_{kind}")(data, certificate, claims=claims, transaction_id=request.get("transaction"))
            return {"transaction_id": str(proven.transaction_id or ""), "claims_digest": proven.claims_digest.hex()}


def main() -> None:
    for line in sys.stdin:
        try:
            reply = {"verdict": "verified", "result": verify(json.loads(line))}
        except (synod_client.Error, OSError, TypeError, ValueError) as error:
            reply = {"verdict": "refused", "error": repr(error)}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
