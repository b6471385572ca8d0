package backupstore

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func TestStoresKeepListAndDeleteObjects(t *testing.T) {
	prefixed := bucket(t, passOn)
	prefixed.cfg.Prefix = "team/a"
	for name, st := range map[string]Store{"directory": Dir(t.TempDir()), "s3": prefixed} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			store(t, st, "a", []byte("text"))
			if got := get(t, st, "a"); string(got) != "text" {
				t.Errorf("gave back %q", got)
			}
			if err := st.Delete(ctx, "a"); err != nil {
				t.Fatal(err)
			}
			if _, err := st.Get(ctx, "b/none"); !errors.Is(err, ErrNotFound) {
				t.Errorf("get of what is not there: %v", err)
			}
			for _, key := range []string{"b/2", "b/1", "bc/3"} {
				if err := st.Put(ctx, key, strings.NewReader(key), int64(len(key))); err != nil {
					t.Fatal(err)
				}
			}
			found, err := st.List(ctx, "b/")
			if err != nil || len(found) != 2 || found[0].Key != "b/1" || found[1].SizeBytes != 3 {
				t.Errorf("list: %v, %v", found, err)
			}
			if dirs, err := st.Dirs(ctx); err != nil || !slices.Equal(dirs, []string{"b", "bc"}) {
				t.Errorf("directories: %v, %v", dirs, err)
			}
			for _, key := range []string{"", "/etc/passwd", "../../x", "a/../../x", "a//b", `a\b`} {
				if err := st.Put(ctx, key, strings.NewReader(""), 0); err == nil {
					t.Errorf("key %q was taken", key)
				}
			}
			if err := st.Delete(ctx, "b/1"); err != nil {
				t.Fatal(err)
			}
			if err := st.Delete(ctx, "b/1"); err != nil {
				t.Errorf("second delete: %v", err)
			}
			if err := st.Put(ctx, "short", strings.NewReader("abc"), 5); err == nil {
				t.Error("a short object was stored")
			}
			if _, err := st.Get(ctx, "short"); !errors.Is(err, ErrNotFound) {
				t.Errorf("half an object is there: %v", err)
			}
			if strings.Contains(st.String(), "secret") {
				t.Error("the store shows its secret")
			}
		})
	}
}

func TestPolicyOpensOnlyAllowedAddresses(t *testing.T) {
	root, other := t.TempDir(), t.TempDir()
	if err := os.Symlink(other, filepath.Join(root, "out")); err != nil {
		t.Fatal(err)
	}
	st, err := OpenDir(root)
	if err != nil {
		t.Fatal(err)
	}
	p := Policy{Named: map[string]Store{"default": st}, Roots: []string{root}, S3: true}
	for _, a := range []string{"", "store:default", "file://" + root, "file://" + root + "/new/place", "s3://k:s@bucket/prefix?endpoint=store.example"} {
		if _, err := p.Open(a); err != nil {
			t.Errorf("%q: got %v, want a store", a, err)
		}
	}
	for a, want := range map[string]string{
		"store:other":                         `unknown backup store "other"`,
		"file://" + other:                     "backup.roots",
		"file://" + root + "/../x":            "backup.roots",
		"file://" + root + "/out/x":           "backup.roots",
		"file://host/share":                   "three slashes",
		"https://a.file.example/share?sig=S":  "begins with",
		"s3://k:s@/prefix":                    "bucket",
		"s3://k:topsecret@b/../x":             "invalid file name",
		"::":                                  "invalid address",
		"s3://b?endpoint=ftp://store.example": "Endpoint",
	} {
		_, err := p.Open(a)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), "sig=") {
			t.Errorf("%q: %v, want %q", a, err, want)
		}
	}
	if _, err := (Policy{}).Open("s3://b"); err == nil {
		t.Error("an S3 address was taken though none may be")
	}
}

func TestS3EndpointIsAHostOrAURL(t *testing.T) {
	asked := make(chan string, 1)
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case asked <- r.URL.Path:
		default:
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	defer store.Close()
	host := strings.TrimPrefix(store.URL, "http://")
	for _, query := range []string{"endpoint=" + host + "&insecure=true", "endpoint=http://" + host, "endpoint=http://" + host + "/"} {
		st, err := (Policy{S3: true}).Open("s3://k:s@bucket/prefix?region=here&" + query)
		if err != nil {
			t.Errorf("%s: got %v, want no error", query, err)
			continue
		}
		if _, err := st.List(t.Context(), ""); err == nil {
			t.Errorf("%s: a refusal was taken for a list", query)
		}
		select {
		case got := <-asked:
			if got != "/bucket/" {
				t.Errorf("%s: the store was asked for %s", query, got)
			}
		default:
			t.Errorf("%s: the store was not asked", query)
		}
	}
	st, err := (Policy{S3: true}).Open("s3://bucket?endpoint=https://store.example")
	if err != nil || st.String() != "s3://bucket at store.example" {
		t.Errorf("https:// gives %v, %v", st, err)
	}
}

func passOn(inner http.Handler) http.HandlerFunc { return inner.ServeHTTP }

func get(t *testing.T, st Store, key string) []byte {
	t.Helper()
	r := testkit.Must(st.Get(t.Context(), key))
	b, err := io.ReadAll(r)
	testkit.NoError(t, errors.Join(err, r.Close()))
	return b
}

func store(t *testing.T, st Store, key string, b []byte) {
	t.Helper()
	testkit.NoError(t, st.Put(t.Context(), key, bytes.NewReader(b), int64(len(b))))
}
