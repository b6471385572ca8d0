"""Appends one entry while no commit is possible, with the SDK's own policy for repeats."""

import sys

from story import connect, refused

_, url, collection = sys.argv[1:]
with refused(424, "TransactionOutcomeUnknown"):
    connect(url, "admin.token").create_ledger_entry({"contents": "once"}, collection_id=collection)
