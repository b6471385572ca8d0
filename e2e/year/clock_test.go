//go:build e2e && linux

package year

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/e2e/year/wallclock"
	"synod/internal/lab/testkit"
)

// linkWithClocks returns a directory with the product's binaries, to which it has added package wallclock. files has
// further replacements of source files, and gets its own.
func linkWithClocks(t *testing.T, files map[string]string) string {
	bin, sources := t.TempDir(), t.TempDir()
	added := filepath.Join(sources, "clock.go")
	testkit.NoError(t, os.WriteFile(added, []byte(`package main; import _ "synod/e2e/year/wallclock"`), 0o600))
	overlay := filepath.Join(sources, "overlay.json")
	build := []string{"build", "-ldflags=-checklinkname=0", "-overlay", overlay, "-o", bin}
	for _, name := range []string{"synod", "synod-node", "synod-ledger"} {
		files[testkit.Repo("cmd", name, "wallclock.go")] = added
		build = append(build, "./cmd/"+name)
	}
	harness.WriteJSON(t, overlay, map[string]any{"Replace": files})
	harness.In(testkit.Repo()).Run(t, "go", build...)
	return bin
}

// setClock steps the clock of the server and its nodes. Members and clients keep the right time.
func (w *world) setClock(ahead time.Duration) {
	w.log.Printf("the clock is ahead by %v", ahead)
	// Programs have mapped the file, so it must be neither replaced nor truncated.
	f := testkit.Must(os.OpenFile(filepath.Join(w.machine, wallclock.File), os.O_CREATE|os.O_WRONLY, 0o600))
	err := binary.Write(f, binary.NativeEndian, int64(ahead.Seconds()))
	testkit.NoError(w.t, errors.Join(err, f.Close()))
}

// wrongClock returns an event in which the clock is ahead (1) or behind (-1), and is then corrected. With atBoot,
// the machine starts with that clock.
func wrongClock(direction time.Duration, atBoot bool) func(*world) {
	return func(w *world) {
		ahead := direction * []time.Duration{10 * time.Minute, 2 * time.Hour, 40 * 24 * time.Hour}[w.random.IntN(3)]
		if atBoot {
			w.cutPower()
		}
		began := time.Now()
		w.setClock(ahead)
		if atBoot {
			w.startServer(*binFlag)
		}
		w.insist(func() error { return w.observer.ServerIsAhead(w.t.Context(), ahead) })
		testkit.Elapse(time.Duration(10+w.random.IntN(40))*time.Second, "the clock is wrong")
		w.setClock(0)
		w.observer.ClockWasWrong(began)
	}
}
