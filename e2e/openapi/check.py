"""Schemathesis over the OpenAPI documents that nodes serve.

Starts a sandbox of three nodes for each sample application. Every generated request, valid
or not, goes to all three. No response may be a server error, or differ from the document.
With CCF_TREE, the responses of /node must also fit CCF's own document.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

import ccf.cose
import hypothesis
import requests
import schemathesis
from hypothesis import strategies as st
from schemathesis.core.failures import FailureGroup
from schemathesis.specs.openapi import checks

CHECKS = [
    schemathesis.checks.not_a_server_error,
    checks.status_code_conformance,
    checks.content_type_conformance,
    checks.response_headers_conformance,
    checks.response_schema_conformance,
]
DATED = "?api-version=2024-07-01"
DOCUMENTS = {
    "logging-ts": ["/node/api", "/gov/api", "/gov/api?api-version=2023-06-01-preview", "/gov/api" + DATED, "/app/api"],
    "logging": ["/app/api"],
    "basic": ["/app/api"],
    "programmability": ["/app/api"],
    "nobuiltins": ["/app/api"],
}
# CCF's suites demand the text of this application's document, and also responses that
# contradict it (200 for 204, errors as plain text). Only server errors count here.
CONTRADICTED = ("/app/log/private/install_committed_index", "/app/log/private/uninstall_committed_index")
PROPOSAL = {"actions": [{"name": "trigger_ledger_chunk", "args": None}]}
BALLOT = {"ballot": "export function vote() { return true }"}
# The type of a member's signed message and a good payload, by the end of the path.
MESSAGES = {
    (":create", "/proposals"): ("proposal", PROPOSAL),
    (":submit", "/ballots"): ("ballot", BALLOT),
    ("withdraw",): ("withdrawal", None),
    (":update", "/update_state_digest"): ("state_digest", None),
    ("ack",): ("ack", None),
    (":recover", "/recovery_share"): ("recovery_share", {"share": "AAAA"}),
}
PAYLOADS = st.binary() | st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(),
    lambda inner: st.lists(inner)
    | st.dictionaries(st.sampled_from(["actions", "name", "args", "ballot", "share", "stateDigest", "state_digest"]), inner),
    max_leaves=5,
)


class Service:
    """A running sandbox, with the keys of a user and of a member."""

    def __init__(self, info):
        directory = pathlib.Path(info["dir"])
        self.urls = [info["url"], *(node["url"] for node in info["others"])]
        self.member = [(directory / f"member0_{name}.pem").read_text() for name in ("privk", "cert")]
        self.member_id = ccf.cose.cert_fingerprint(self.member[1])
        if isinstance(self.member_id, bytes):
            self.member_id = self.member_id.decode()
        self.clock = itertools.count(int(time.time()) + 60)
        self.web = requests.Session()
        self.web.trust_env = False
        self.web.verify = str(directory / info["service_cert"])
        self.web.cert = tuple(str(directory / f"user0_{name}.pem") for name in ("cert", "privk"))

    def get(self, path):
        response = self.web.get(self.urls[0] + path, timeout=60)
        response.raise_for_status()
        return response.json()

    def sign(self, kind, payload, proposal=None):
        header = {"ccf.gov.msg.type": kind, "ccf.gov.msg.created_at": next(self.clock)}
        if proposal:
            header["ccf.gov.msg.proposal_id"] = str(proposal)
        if not isinstance(payload, bytes):
            payload = b"" if payload is None else json.dumps(payload).encode()
        return ccf.cose.create_cose_sign1(payload, *self.member, header)

    def govern(self, path, *message):
        headers = {"content-type": "application/cose", "x-synod-wait": "committed"}
        response = self.web.post(f"{self.urls[0]}/gov/members/{path}{DATED}", self.sign(*message), headers=headers, timeout=60)
        response.raise_for_status()
        return response.json()

    def existing(self, operation):
        """Values of parameters that name something real. Generated ones would only find 404."""
        values = {
            "memberid": self.member_id,
            "nodeid": self.get("/node/state")["node_id"],
            "userid": self.get("/gov/service/users" + DATED)["value"][0]["userId"],
            "transactionid": "2.3",
        }
        for module in self.get("/gov/service/javascript-modules" + DATED)["value"]:
            values["modulename"] = requests.utils.quote(module["moduleName"], safe="")
        if "{proposal" in operation.path:
            proposal = values["proposalid"] = self.govern("proposals:create", "proposal", PROPOSAL)["proposalId"]
            if operation.method == "get":
                self.govern(f"proposals/{proposal}/ballots/{self.member_id}:submit", "ballot", BALLOT, proposal)
        return values

    def send(self, url, request):
        """Sends a request, and again while the node asks for that in the documented ways."""
        for _ in range(10):
            response = self.web.request(**{**request, "url": url + request["url"]}, allow_redirects=False, timeout=60)
            if response.status_code == 503 and "retry-after" in response.headers:
                time.sleep(int(response.headers["retry-after"]))
            elif response.status_code != 500 or "SessionConsistencyLost" not in response.text:
                break
        return response


@contextlib.contextmanager
def sandbox(binaries, name):
    application = f"examples/{name}" if name.endswith("-ts") else binaries / name
    with tempfile.TemporaryDirectory() as directory:
        command = [binaries / "synod", "sandbox", "--nodes", "3", "--address", "127.0.0.1:0", "-o", "json"]
        with open(f"{directory}/out", "w") as out, open(f"{directory}/err", "w") as err:
            process = subprocess.Popen([*command, "--app", application, "--dir", f"{directory}/service"], stdout=out, stderr=err)
        try:
            info = None
            while not info:
                if process.poll() is not None:
                    sys.exit(f"the sandbox of {name} has ended: {pathlib.Path(err.name).read_text()}")
                time.sleep(0.2)
                with contextlib.suppress(ValueError):
                    info, _ = json.JSONDecoder().raw_decode(pathlib.Path(out.name).read_text())
            yield Service(info)
        finally:
            process.send_signal(signal.SIGTERM)
            process.wait()


def generate(operation, options):
    """Valid and invalid cases, each with a payload that a member can sign."""
    cases = []
    for mode in schemathesis.GenerationMode:

        @hypothesis.seed(options.seed)
        @hypothesis.settings(
            max_examples=options.examples, database=None, deadline=None, suppress_health_check=list(hypothesis.HealthCheck)
        )
        @hypothesis.given(operation.as_strategy(generation_mode=mode), PAYLOADS if message_of(operation) else st.none())
        def collect(case, payload):
            cases.append((case, payload))

        try:
            collect()
        except (hypothesis.errors.Unsatisfiable, schemathesis.core.control.SkipTest):
            if not cases:  # else: the operation has no invalid requests
                raise
    return cases


def message_of(operation):
    if operation.method == "post" and operation.path.startswith("/gov/"):
        return next((message for ends, message in MESSAGES.items() if operation.path.endswith(ends)), None)
    return None


def request_of(service, case, payload, existing, number):
    """Every second request names real things, and has a member's signature if it needs one."""
    real, message = number % 2 == 0, message_of(case.operation)
    for parameters in (case.path_parameters, case.query) if real else ():
        for name in parameters or ():
            parameters[name] = existing.get(name.replace("_", "").lower(), parameters[name])
    request = case.as_transport_kwargs(base_url=service.urls[0])
    request["url"] = request["url"].removeprefix(service.urls[0])
    if real and message:
        kind, good = message
        request.pop("json", None)
        request["headers"]["Content-Type"] = "application/cose"
        request["data"] = service.sign(kind, good if number == 8 else payload, existing.get("proposalid"))
    return request


def check_operation(service, operation, options):
    """Returns the statuses of all responses, and an example of each kind of fault."""
    statuses, faults = [], {}
    existing = service.existing(operation)
    for number, (case, payload) in enumerate(generate(operation, options)):
        request = request_of(service, case, payload, existing, number)
        for url in service.urls:
            response = service.send(url, request)
            statuses.append(response.status_code)
            try:
                case.validate_response(response, checks=CHECKS[:1] if operation.path in CONTRADICTED else CHECKS)
            except FailureGroup as group:
                for fault in group.exceptions:
                    example = f"{response.request.path_url:.150} {response.request.body!r:.100} -> {response.text!r:.200} {fault.message!r:.200}"
                    faults.setdefault(f"{response.status_code} {fault.title}", example)
    return statuses, faults


def check_document(service, title, document, options):
    """Prints the faults and a summary, and returns the number of faults."""
    operations = [result.ok() for result in schemathesis.openapi.from_dict(document).get_all_operations()]
    responses = succeeded = failed = 0
    for operation in operations:
        statuses, faults = check_operation(service, operation, options)
        responses, succeeded, failed = responses + len(statuses), succeeded + (min(statuses) < 400), failed + len(faults)
        for fault, example in faults.items():
            print(f"FAIL {operation.label}: {fault}: {example}", flush=True)
    print(f"{title}: {len(operations)} operations ({succeeded} with a success), {responses} responses, {failed} faults", flush=True)
    return failed


@schemathesis.serializer("application/cose")
def serialize_cose(_, value):
    value = getattr(value, "data", value)  # of Schemathesis' type for binary values
    return value if isinstance(value, bytes) else ascii(value).encode()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("app", nargs="*", help=f"some of {', '.join(DOCUMENTS)}; all by default")
    parser.add_argument("--examples", type=int, default=25, help="valid cases of each operation, and as many invalid ones")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--bin", type=pathlib.Path, default=pathlib.Path("bin"), help="directory of the binaries")
    options = parser.parse_args()
    failed = 0
    for name in options.app or DOCUMENTS:
        with sandbox(options.bin.resolve(), name) as service:
            for path in DOCUMENTS[name]:
                failed += check_document(service, f"{name} {path}", service.get(path), options)
            if "/node/api" in DOCUMENTS[name] and "CCF_TREE" in os.environ:
                theirs = pathlib.Path(os.environ["CCF_TREE"], "doc/schemas/node_openapi.json").read_text()
                failed += check_document(service, "CCF's node_openapi.json", json.loads(theirs), options)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
