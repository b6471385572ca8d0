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
	log := Logger{slog.New(logfmt.New(&out, logfmt.Options{}))}
	log.Info(t.Context(), "first")
	log.Failure("second", synod.TxID{}, errors.New("cause"))
	if got := out.String(); strings.Count(got, "node/core/log_test.go:") != 2 {
		t.Errorf("got %v, want 2 lines from log_test.go", got)
	}
}
