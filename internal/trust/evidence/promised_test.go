package evidence_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// TestPromisedTrustFilesFollowFirmware reads the trust files from before and after members have signed a firmware.
// The first file learns that firmware from their statements, and the second file lists it.
func TestPromisedTrustFilesFollowFirmware(t *testing.T) {
	promises.Stored(t)
	want := fmt.Sprintf("%x", [96]byte{0xf2})
	for _, version := range promises.Since("0.6.0") {
		release := os.DirFS("../../cli/testdata/release-" + version + "/tdx")
		statements := testkit.Must(succession.ParseList(testkit.Must(fs.ReadFile(release, "successions.json"))))
		for name, messages := range map[string][][]byte{"trust.json": statements, "renewed.json": nil} {
			t.Run(version+" "+name, func(t *testing.T) {
				stored := testkit.Must(fs.ReadFile(release, name))
				policy := testkit.Must(evidence.ParsePolicy(stored))
				promises.Whole(t, name, stored, json.RawMessage(testkit.Must(policy.Encode())))
				if !policy.FollowsFirmware() {
					t.Fatal("the file does not follow firmware")
				}
				signed := policy.WithStatements(messages).FollowFirmware.Signed
				if len(signed) != 1 || signed[0].Value != want {
					t.Errorf("got the signed firmware %v, want only %s", signed, want)
				}
			})
		}
	}
}
