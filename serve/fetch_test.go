package serve

import (
	"strings"
	"testing"

	"synod/internal/node/config"
)

func TestFetchVariableMustBeTrueOrFalse(t *testing.T) {
	for value, fault := range map[string]string{
		"": "", "true": "", "false": "", "yes": `SYNOD_FETCH_MISSING_FILES is "yes", want true or false`,
	} {
		t.Setenv(config.FetchVariable, value)
		var out strings.Builder
		got, code, done := parseArgs([]string{"--config", "node.json"}, &out)
		if fault != "" {
			if code != exitValidation || !done || !strings.Contains(out.String(), fault) {
				t.Errorf("%q: exit code %d and %q, want %d and %q", value, code, out.String(), exitValidation, fault)
			}
		} else if got.fetch != value || done {
			t.Errorf("%q: got %q: %s", value, got.fetch, out.String())
		}
	}
}

func TestLargeFilesVariableMustBeTrueOrFalse(t *testing.T) {
	for value, want := range map[string]bool{"": false, "false": false, "true": true, "yes": false} {
		t.Setenv(config.LargeFilesVariable, value)
		var out strings.Builder
		got, _, done := parseArgs([]string{"--config", "node.json"}, &out)
		if got.largeFiles != want || done != (value == "yes") {
			t.Errorf("%q: got %t, want %t: %s", value, got.largeFiles, want, out.String())
		}
	}
}
