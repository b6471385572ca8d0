package backupstore

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// onePage is a backup with one page of one file.
var onePage = Loan{Name: "b", Manifest: []byte("{}"), Keys: func() ([][]string, []string, error) { return [][]string{{"b/file"}}, nil, nil }}

func TestPresignedPageCannotNameAnotherHost(t *testing.T) {
	t.Parallel()
	st, file := bucket(t, passOn), filepath.Join(t.TempDir(), "list")
	list := testkit.Must(Lend(t.Context(), st, onePage, time.Hour))
	testkit.NoError(t, os.WriteFile(file, list, 0o600))
	lent := testkit.Must(openPresigned(file, st.cfg.Transport)).(*lentStore)
	page := lent.list.Pages[0]
	testkit.NoError(t, lent.loadPage(t.Context(), page))
	store(t, st, page, testkit.Must((&presigned{URLs: []string{"https://elsewhere.invalid/a"}}).encode()))
	err := lent.loadPage(t.Context(), page)
	if err == nil || !strings.Contains(err.Error(), "is not the store") {
		t.Errorf("a page with another host: %v", err)
	}
}

func TestPresignedAddressesEndWithTheirCredentials(t *testing.T) {
	t.Parallel()
	st := bucket(t, func(inner http.Handler) http.HandlerFunc { return inner.ServeHTTP })
	for _, expires := range []time.Time{{}, time.Now().Add(time.Hour)} {
		cfg := st.cfg
		cfg.Source = fixed(Keys{Access: "key", Secret: "secret", Expires: expires})
		signing, err := OpenS3(cfg)
		testkit.NoError(t, err)
		list, err := Lend(t.Context(), signing, onePage, 12*time.Hour)
		testkit.NoError(t, err)
		got := PresignedUntil(list)
		if !got.Equal(expires) {
			t.Errorf("got %v, want %v", got, expires)
		}
	}
}
