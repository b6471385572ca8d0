package core

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"synod"
	"synod/internal/node/logfmt"
)

// TestLogNamesItsCaller: a line names the place that has something to say.
func TestLogNamesItsCaller(t *testing.T) {
	var out bytes.Buffer
	b := &Base{Log: slog.New(logfmt.New(&out, logfmt.Options{}))}
	b.Info(t.Context(), "first")
	b.LogFailure("second", synod.TxID{}, errors.New("cause"))
	if got := out.String(); strings.Count(got, "node/core/base_test.go:") != 2 {
		t.Errorf("got %v, want 2 lines from base_test.go", got)
	}
}
