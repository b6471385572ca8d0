package entries

import (
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	testkit.Must(w.Write([]byte(text)))
	testkit.Must(0, w.Close())
	return b.String()
}

func TestOnlyWholeGzipDataVerifies(t *testing.T) {
	n := newNotary(t)
	export := strings.Join(n.export("salt", 2, 2), "")
	whole := gzipped(export)
	if v, err := n.verify(t, whole); err != nil || v.Entries != 4 || v.Complete == nil {
		t.Fatalf("got %+v and %v", v, err)
	}
	checksum := []byte(whole)
	checksum[len(checksum)-5]++
	for want, file := range map[string]string{
		"was changed":      gzipped(strings.Replace(export, "alice", "carol", 1)),
		"cut off":          whole[:len(whole)-1],
		"invalid checksum": string(checksum),
		"invalid header":   whole + "a line that follows\n",
		"lines without":    whole + gzipped(strings.Repeat("\n", 3*unprovedLinesMax)),
		"without a proof":  whole + strings.Repeat(gzipped(strings.Repeat("\x00", 1<<20)), 2*unprovedMax>>20),
	} {
		_, err := n.verify(t, file)
		if !errors.As(err, new(LineError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a fault of a line with %q", err, want)
		}
	}
}
