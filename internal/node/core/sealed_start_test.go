package core

import (
	"errors"
	"io/fs"
	"log/slog"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/node/config"
)

// TestUnusableSealingKey starts on platforms whose key cannot be had: only where nothing
// is to be sealed, and in a guest that can be debugged, does the node start.
func TestUnusableSealingKey(t *testing.T) {
	for name, tt := range map[string]struct {
		directory string
		err       error
		ends      bool
	}{
		"there is a key":             {"sealed", nil, false},
		"the device may not be used": {"sealed", fs.ErrPermission, true},
		"nothing is to be sealed":    {"", fs.ErrPermission, false},
		"a debug guest":              {"sealed", attest.ErrDebugGuest, false},
	} {
		cfg := &config.Config{}
		cfg.OutputFiles.SealedLedgerSecretLocation = tt.directory
		n := &Platform{cfg: cfg, log: slog.New(slog.DiscardHandler)}
		asked := 0
		err := n.checkSealing(func(string) (attest.SealingKey, error) {
			asked++
			return attest.SealingKey{Source: "a test's"}, tt.err
		})
		var ended *Error
		if errors.As(err, &ended) != tt.ends || tt.ends && (ended.Exit != ExitValidation || !errors.Is(err, tt.err)) {
			t.Errorf("%s: got %v, want the start ended: %t, for %v", name, err, tt.ends, tt.err)
		}
		want := "a test's"
		if tt.err != nil {
			want = "none"
		}
		if source, why := n.SealingSource(); source != want || !errors.Is(why, tt.err) || asked != 1 {
			t.Errorf("%s: the key is %q, %v, asked %d times", name, source, why, asked)
		}
	}
}
