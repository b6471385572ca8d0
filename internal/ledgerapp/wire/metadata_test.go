package wire

import (
	"bytes"
	"encoding/hex"
	"runtime"
	"strings"
	"testing"
)

// The key was computed with Python's hmac, from the format in docs/ledger/api.md.
func TestSecretKeyOfMetadata(t *testing.T) {
	m := Metadata{Salt: bytes.Repeat([]byte{7}, SaltSize), Writer: "alice", Time: "2026-05-01T12:00:00Z", Tags: []string{"q4", "é"}}
	const want = "d8306ce3a5adca71ae4a316163f17fa62c51ae02d89c784e531ce760ae16b889"
	if got := hex.EncodeToString(m.SecretKey()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestLongListsOfARecordAreNotDecoded(t *testing.T) {
	list := "[" + strings.Repeat("{},", 1_000_000) + "{}]"
	for _, text := range []string{
		`{"tags":` + strings.ReplaceAll(list, "{}", `""`) + `}`,
		`{"applicationClaims":` + list + `}`,
		`{"receipt":{"proof":` + list + `}}`,
		`{"metadata":{"tags":` + list + `}}`,
	} {
		line := []byte(text)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := ParseRecord(line)
		runtime.ReadMemStats(&after)
		if err == nil || !strings.Contains(err.Error(), "more than 10000 values") || after.TotalAlloc-before.TotalAlloc > uint64(len(line)) {
			t.Errorf("%.30s: %v, after %d bytes of memory", text, err, after.TotalAlloc-before.TotalAlloc)
		}
	}
}
