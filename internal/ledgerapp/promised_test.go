package ledgerapp

import (
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/ledgerapp/wire"
)

// TestPromisedOperations keeps a ledger's operations, with their parameters and the properties of their responses.
func TestPromisedOperations(t *testing.T) {
	document := start(t, wire.Private).admin.Get("/api").Expect(200).Body()
	offered := map[string]string{}
	if err := promises.AddOpenAPI(offered, []byte(document)); err != nil {
		t.Fatal(err)
	}
	promises.Keep(t, "testdata/promised-operations.txt", offered)
}
