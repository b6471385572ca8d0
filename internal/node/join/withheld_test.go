package join

import (
	"errors"
	"net/http"
	"strings"
	"testing"
)

func TestOnlyAUsableSnapshotIsChosenByItsDigest(t *testing.T) {
	good := strings.Repeat("ab", 32)
	for what, test := range map[string]struct {
		name, digest, size string
		isChosen           bool
	}{
		"a good one":                  {"snapshot_8_9.committed", good, "100", true},
		"a digest that matches all":   {"snapshot_8_9.committed", strings.Repeat("00", 32), "100", false},
		"a short digest":              {"snapshot_8_9.committed", "ab", "100", false},
		"a file above the limit":      {"snapshot_8_9.committed", good, "101", false},
		"no size":                     {"snapshot_8_9.committed", good, "", false},
		"a file that isn't committed": {"snapshot_8_9", good, "100", false},
	} {
		header := http.Header{}
		header.Set(nameHeader, test.name)
		header.Set(DigestHeader, test.digest)
		header.Set(SizeHeader, test.size)
		err := withheld("https://node/snapshot", header, FetchLimit{Bytes: 100, Key: LimitKey})
		_, isChosen := errors.AsType[*WithheldError](err)
		if err == nil || isChosen != test.isChosen {
			t.Errorf("%s: %v, want it chosen: %t", what, err, test.isChosen)
		}
	}
}
