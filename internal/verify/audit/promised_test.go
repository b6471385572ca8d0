package audit_test

import (
	"io/fs"
	"os"
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/verify/audit"
)

func TestPromisedRecordOfEachReleaseVerifies(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.3.0") {
		text, err := fs.ReadFile(os.DirFS("../../cli/testdata"), "release-"+version+"/audit.json")
		if err != nil {
			t.Fatal(err)
		}
		record, err := audit.ParseRecord(text)
		if err != nil {
			t.Fatal(err)
		}
		promises.Whole(t, "the record", text, record)
		report, err := audit.Check(record, audit.Options{})
		if err != nil || !report.Accepted || len(report.Identities) != 1 {
			t.Errorf("%s: got %+v, %v, want one identity and no failure", version, report, err)
		}
	}
}
