package node

import (
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/node/oidc"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestOnlyAnIssuerThatNamesNoBundleGetsThePublicRoots(t *testing.T) {
	t.Parallel()
	tx := kv.New().Begin()
	defer tx.Release()
	testkit.NoError(t, tables.PutJSON(tx, tables.CACertBundles, []byte("own"), "own roots"))
	want := map[string]string{"": oidc.PublicBundle(), "own": "own roots", "removed": ""}
	for name := range want {
		testkit.NoError(t, tables.PutJSON(tx, tables.JWTIssuers, []byte("https://a/"+name), tables.JWTIssuer{AutoRefresh: true, CACertBundleName: name}))
	}
	got := testkit.Must(issuersToAsk(tx))
	for name, bundle := range want {
		if got["https://a/"+name].PEM() != bundle {
			t.Errorf("with the bundle %q: got %.40q, want %.40q", name, got["https://a/"+name].PEM(), bundle)
		}
	}
}
