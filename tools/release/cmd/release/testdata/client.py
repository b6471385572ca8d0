"""The Python client's part of job.sh: "append" saves a receipt, and "verify" checks it offline."""

import os
import sys
from pathlib import Path

from synod_client import ClientCertificate, ReceiptError, Result, connect, verify_cose_receipt

certificate = Path(os.environ["SYNOD_SERVICE_CERT"]).read_bytes()
saved = Path("python.json")

if sys.argv[1] == "append":
    user = ClientCertificate(os.environ["SYNOD_USER"] + "_cert.pem", os.environ["SYNOD_USER"] + "_privk.pem")
    # Only a policy makes the client load verifier.wasm.
    with connect(os.environ["SYNOD_URL"], service_certificate=certificate, auth=user, policy=os.environ["POLICY"]) as service:
        result = service.write("/app/transactions?api-version=2022-05-13", {"contents": "from Python"})
    saved.write_text(result.to_json())
else:
    receipt = Result.parse(saved.read_text(), certificate).receipt.data
    verify_cose_receipt(receipt, certificate)
    try:
        verify_cose_receipt(receipt[:-1] + bytes([receipt[-1] ^ 1]), certificate)
    except ReceiptError as refusal:
        print(refusal)
    else:
        sys.exit("the client has accepted a changed receipt")
