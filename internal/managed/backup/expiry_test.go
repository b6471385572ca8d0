package backup

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestExpiryIsThatOfTheOldestSharedFile(t *testing.T) {
	t.Parallel()
	for rule, want := range map[string]time.Time{
		"": {},
		`expiry-date="Mon, 01 Feb 2027 00:00:00 GMT", rule-id="old"`: time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC),
	} {
		st := bucket(t, func(inner http.Handler) http.HandlerFunc {
			return func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, "/ledger_1-1.committed") {
					w.Header().Set("X-Amz-Expiration", rule)
				}
				inner.ServeHTTP(w, r)
			}
		})
		src := newEntryFiles(t)
		first := src.grow(20, 10).mustCreate(st, "first", nil)
		second := src.grow(22, 10).mustCreate(st, "second", first)
		got, err := Expiry(t.Context(), st, second.Manifest)
		if err != nil || !got.Equal(want) {
			t.Errorf("got %v, %v, want %v", got, err, want)
		}
	}
}
