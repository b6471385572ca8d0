package pods

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"testing"
	"time"
)

func TestAddressesAreRenewedBeforeTheirCredentialsEnd(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	d := &Driver{o: Options{Now: func() time.Time { return now }}}
	for left, want := range map[time.Duration]time.Duration{30 * time.Minute: 10 * time.Minute, 12 * time.Hour: renewEvery, -time.Hour: renewSoon} {
		var list bytes.Buffer
		w := gzip.NewWriter(&list)
		err := errors.Join(json.NewEncoder(w).Encode(map[string]time.Time{"expires": now.Add(left)}), w.Close())
		got := d.renewalOf(list.Bytes()).Sub(now)
		if err != nil || got != want {
			t.Errorf("with %v left: got %v, %v, want %v", left, got, err, want)
		}
	}
}
