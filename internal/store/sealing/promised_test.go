package sealing_test

import (
	"os"
	"path/filepath"
	"testing"

	"synod"
	"synod/internal/lab/promises"
	"synod/internal/store/sealing"
)

// TestPromisedFormatOfEachReleaseUnseals opens what each release sealed, with the key of its
// binary.
func TestPromisedFormatOfEachReleaseUnseals(t *testing.T) {
	rekeyed := map[string]synod.SeqNo{"0.1.0": 42, "0.2.0": 41, "0.3.0": 42, "0.4.0": 42, "0.5.0": 44, "0.6.0": 44}
	for _, version := range promises.Releases {
		t.Run(version, func(t *testing.T) { wantSealed(t, "../../node/testdata/release-"+version, rekeyed[version]) })
	}
}

func wantSealed(t *testing.T, release string, rekeyed synod.SeqNo) {
	t.Helper()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(release, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	d := sealing.NewDir(filepath.Join(release, "sealed"), nil, platform(t, read("program")))
	s, err := d.Read()
	if err != nil {
		t.Fatalf("%v\nWas the format changed on purpose? Then give it a new version, and record it as docs/compatibility.md says", err)
	}
	if s.Certificate != read("service_cert.pem") || len(s.Secrets) != 2 || s.Secrets[0].From != 1 || s.Secrets[1].From != rekeyed {
		t.Errorf("it holds %d ledger secrets, or another service's certificate", len(s.Secrets))
	}
	for _, want := range s.Secrets {
		got, err := d.ReadSecret(want.From)
		if err != nil || got.From != want.From || !got.Secret.Equal(want.Secret) {
			t.Errorf("the secret from %d on, for recoveries of CCF's kind: %v", want.From, err)
		}
	}
	if s.Committed.SeqNo < rekeyed {
		t.Errorf("it was sealed at %s, before the rekey", s.Committed)
	}
}
