package state

import (
	"os"
	"testing"

	"synod/internal/base/sha256hex"
	"synod/internal/consortium/signing"
	"synod/internal/lab/testkit"
)

func TestServiceCannotShowOneFirmwareAndHaveAnotherSigned(t *testing.T) {
	adding := func(measurement string) []byte {
		return []byte(`{"actions": [{"name": "add_tdx_measurement", "args": {"measurement": "` + measurement + `"}}]}`)
	}
	d, cl := Dir(t.TempDir()), newFakeNode(t).client
	testkit.NoError(t, d.SawProposal(t.Context(), cl, "p", adding("aa")))
	if !testkit.Must(d.HasSeenProposal(cl, "p", adding("aa"))) {
		t.Error("the text that was shown is not seen")
	}
	_, err := d.HasSeenProposal(cl, "p", adding("bb"))
	if err == nil {
		t.Error("got no error for another measurement")
	}
	// 0.5.0 has saved only what a proposal does to the members.
	d = Dir(t.TempDir())
	testkit.NoError(t, os.Mkdir(d.Path("proposals"), 0o700))
	testkit.NoError(t, os.WriteFile(d.Path("proposals", sha256hex.Sum([]byte("p"))), []byte(testkit.Must(signing.ActionsDigest(adding("aa")))), 0o600))
	if !testkit.Must(d.HasSeenProposal(cl, "p", removeUser)) {
		t.Error("the digest of 0.5.0 is not read")
	}
	if testkit.Must(d.HasSeenProposal(cl, "p", adding("bb"))) {
		t.Error("the digest of 0.5.0 vouches for firmware")
	}
}
