package unittest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/scaffold"
)

// The files in testdata/sev are what the Rust crate sev 9.0.0 has made of the recorded reports with the same names.
func TestKeyBrokerPassesItsTestsAndRebuildsRecordedReports(t *testing.T) {
	tier.Check(t)
	dir := t.TempDir()
	testkit.Must(scaffold.Write(dir, scaffold.Project{Lang: scaffold.TypeScript, Name: "broker", Template: scaffold.KeyBroker}))
	source := []byte(`import { reportOf } from "./snp";`)
	for _, name := range []string{"tav-milan", "tav-turin"} {
		fields := testkit.Must(os.ReadFile("testdata/sev/" + name + ".json"))
		report := testkit.Must(os.ReadFile(testkit.Repo("internal/crypto/attest/testdata/snp/" + name + ".report")))
		source = fmt.Appendf(source, `test(%q, () => expect(reportOf(%s).toHex()).toBe("%x"));`, name, fields, report)
	}
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "src", "snp.test.js"), source, 0o600))
	results := testkit.Must(Run(t.Context(), dir, Options{}))
	if len(results) < 3 || results[len(results)-1].Name != "tav-turin" {
		t.Errorf("some tests have not run: %+v", results)
	}
	for _, r := range results {
		if r.Failure != "" {
			t.Errorf("%s: %s\n%s", r.Name, r.Failure, r.Trace)
		}
	}
}
