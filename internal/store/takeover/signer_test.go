package takeover_test

import (
	"os"
	"testing"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/takeover"
)

func TestLastSignerPassesOverASecondSignature(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS("../../node/testdata/ccf-releases/7/ledger")))
	want := takeover.LastSigner(dir)
	testkit.NoError(t, fakeledger.AddSecondSignature(dir))
	got := takeover.LastSigner(dir)
	if got != want || want == "" {
		t.Errorf("the signer is %q beside an ML-DSA signature, and %q without one", got, want)
	}
}
