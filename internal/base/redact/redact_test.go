package redact_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"synod/internal/base/redact"
)

type credentials struct {
	redact.Struct
	User, Password string
}

func TestSecretFieldsAreNotPrinted(t *testing.T) {
	c := credentials{User: "alice", Password: "hunter2"}
	var log bytes.Buffer
	for _, h := range []slog.Handler{slog.NewTextHandler(&log, nil), slog.NewJSONHandler(&log, nil)} {
		slog.New(h).Info("x", "value", c, "pointer", &c, "err", fmt.Errorf("login: %w: %v", errors.ErrUnsupported, c))
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		fmt.Fprintf(&log, verb+verb, c, &c)
	}
	if text := log.String(); strings.Contains(text, "alice") || strings.Contains(text, "hunter2") || !strings.Contains(text, redact.Text) {
		t.Errorf("got %v, want %q in place of the user and the password", text, redact.Text)
	}
	// What is sent and stored stays as it is.
	text, err := json.Marshal(c) //nolint:gosec // it must be hidden
	if err != nil || string(text) != `{"User":"alice","Password":"hunter2"}` {
		t.Errorf("got %s, %v, want %s", text, err, `{"User":"alice","Password":"hunter2"}`)
	}
}
