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

func TestCertificatesEndWithTheLast(t *testing.T) {
	t.Parallel()
	const dir = "../../node/testdata/ccf-releases/7/ledger"
	all := takeover.Certificates(dir)
	if len(all) == 0 || all[len(all)-1] != takeover.LastCertificate(dir) {
		t.Errorf("got %q, want a list that ends with the last certificate", all)
	}
}
