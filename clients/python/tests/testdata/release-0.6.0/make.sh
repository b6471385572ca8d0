#!/usr/bin/env bash
# make.sh CHECKOUT PYTHON: makes saved.json with the Python client of a built checkout of a release, against the
# service of its unit tests. PYTHON needs the client's dependencies.
# Do not change or make the file again: that it stays readable is what is tested.
set -euo pipefail
PYTHONPATH=$1/clients/python/src:$1/clients/python/tests "$2" -B - > "$(dirname "$0")/saved.json" << 'END'
import json, unittest
from synod_client import CommitError, Event
from test_service import Case, first, lost

class Make(Case):
    def test(self) -> None:
        service = self.connect()
        result = service.write("/app/write")
        self.liar.lies["/app/write"] = first(lost)
        with self.expires_after("/app/write", 2):
            error = self.fails(CommitError, "timeout", service.write, "/app/write")
        saved = {"result": result, "receipt": result.receipt, "state": service.state, "event": Event(result.transaction_id, b"\xff"), "error": error}
        print(json.dumps({"pin": self.liar.identity.pem.decode()} | {name: value.to_dict() for name, value in saved.items()}, indent=1))

unittest.main(defaultTest="Make")
END
