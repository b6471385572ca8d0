package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
)

// breaking is a store whose ledger files end with an error after a number of bytes in all.
type breaking struct {
	backupstore.Store
	left int
}

var errBroken = errors.New("connection lost")

func (b *breaking) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	r, err := b.Store.Get(ctx, key)
	if err != nil || !strings.Contains(key, "/ledger/") {
		return r, err
	}
	return breakingFile{r.(io.ReadSeekCloser), b}, nil
}

type breakingFile struct {
	io.ReadSeekCloser
	store *breaking
}

func (f breakingFile) Read(p []byte) (int, error) {
	if f.store.left == 0 {
		return 0, errBroken
	}
	n, err := f.ReadSeekCloser.Read(p[:min(len(p), f.store.left)])
	f.store.left -= n
	return n, err
}

func TestInterruptedFetchContinues(t *testing.T) {
	t.Parallel()
	for name, st := range stores(t) {
		m, err := Append(t.Context(), st, "b", source(t, committedNames(t)[:2]...), about)
		if err != nil {
			t.Fatal(err)
		}
		const first = 30_000 // bytes: one file and a part of the other
		for _, spoiled := range []bool{false, true} {
			dir := t.TempDir()
			if _, err := Fetch(t.Context(), &breaking{st, first}, "b", dir, anyLedger); !errors.Is(err, errBroken) || errors.Is(err, ErrDamaged) {
				t.Fatalf("%s: got %v, want %v", name, err, errBroken)
			}
			rest := &breaking{st, int(m.SizeBytes()) - first + 1}
			if spoiled {
				rest.left *= 3
				for _, file := range []string{m.Files[0].Path, "ledger/ledger_1-2.committed"} {
					if err := os.WriteFile(filepath.Join(dir, file), []byte("other bytes"), 0o600); err != nil {
						t.Fatal(err)
					}
				}
			}
			if _, err := Fetch(t.Context(), rest, "b", dir, anyLedger); err != nil {
				t.Errorf("%s, spoiled %t: %v", name, spoiled, err)
			}
			if _, err := Fetch(t.Context(), st, "b", dir, anyLedger); err == nil || !strings.Contains(err.Error(), "is not empty") {
				t.Errorf("%s: into a complete directory: %v", name, err)
			}
		}
	}
}

func TestInterruptedVerificationIsNoDamage(t *testing.T) {
	t.Parallel()
	st, dir := newMemory(), t.TempDir()
	if _, err := Append(t.Context(), st, "b", source(t, committedNames(t)[0]), about); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ctx = progress.Listen(ctx, func(s progress.Status) {
		if s.Step == "verifying the ledger" {
			cancel()
		}
	})
	_, err := Fetch(ctx, st, "b", dir, anyLedger)
	if !errors.Is(err, context.Canceled) || errors.Is(err, ErrDamaged) || !Interrupted(dir) {
		t.Errorf("got %v, want only context.Canceled, and the files", err)
	}
}
