package ledgercmd

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestClaimFileIsStreamed(t *testing.T) {
	content, file := make([]byte, 32<<20), filepath.Join(t.TempDir(), "image")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got, err := claims(nil, "", file, "")
	runtime.ReadMemStats(&after)
	if want := sha256.Sum256(content); err != nil || *got != want {
		t.Errorf("got %x, %v; want %x", got, err, want)
	}
	if used := after.TotalAlloc - before.TotalAlloc; used >= 32<<20 {
		t.Errorf("got %d bytes of memory, want less than the file's size", used)
	}
}
