"""After recoveries, the new service certificate proves the entries of all earlier services."""

import sys

from story import append, connect, equal, fetch_certificate, first_entry, prove

server, url, recoveries = sys.argv[1:]
fetch_certificate(server)
ledger = connect(url, "admin.token")
first_entry(ledger)
append(ledger, recoveries, "recoveries")
found = list(ledger.list_ledger_entries(collection_id="recoveries"))
equal([int(e["contents"]) for e in found], list(range(int(recoveries) + 1)))
for entry in found:
    prove(ledger, entry["transactionId"], "recoveries", entry["contents"])
