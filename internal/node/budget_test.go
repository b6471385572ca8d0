package node

import (
	"log/slog"
	"strings"
	"testing"

	"synod/internal/node/config"
	"synod/internal/node/memory"
)

func TestConfiguredSizesReplaceTheirShares(t *testing.T) {
	var log strings.Builder
	derived := memory.Divide(1<<30, "test")
	opts := Options{Config: config.Default(), Logger: slog.New(slog.NewTextHandler(&log, nil)), Memory: derived}
	if got := budgetOf(opts); got != derived || strings.Contains(log.String(), "WARN") {
		t.Errorf("without keys: got %+v, want %+v\n%s", got, derived, &log)
	}
	// The defaults of 0.4.0 are values like any other.
	opts.Config.ClientMemoryLimit, opts.Config.HistoricalCacheSoftLimit = 256<<20, 512<<20
	want := derived
	want.Clients, want.Historical = 256<<20, 512<<20
	if got := budgetOf(opts); got != want || !strings.Contains(log.String(), "exceed their shares") {
		t.Errorf("with keys: got %+v, want %+v and a warning\n%s", got, want, &log)
	}
	opts.Config.HistoricalCacheSoftLimit = 20 << 10
	n := &Node{memory: budgetOf(opts)}
	if spare := n.spareForHistory(); spare != 0 {
		t.Errorf("earlier states may exceed their configured limit by %d bytes", spare)
	}
}
