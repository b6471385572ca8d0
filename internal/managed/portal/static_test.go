package portal

import (
	"bytes"
	"compress/gzip"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/fstest"

	"synod/internal/lab/testkit"
)

const sampleManual = `{"":"# Synod"}`

// SampleFiles stand for the files of package dist. With the real files, each change of the manual would run
// these tests again. The tests in e2e/portal see the real files.
func SampleFiles(t *testing.T) fs.FS {
	t.Helper()
	files := fstest.MapFS{}
	for name, text := range map[string]string{"index.html": "<!doctype html>", "manual.json": sampleManual} {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, err := w.Write([]byte(text))
		testkit.NoError(t, err)
		testkit.NoError(t, w.Close())
		files[name+".gz"] = &fstest.MapFile{Data: packed.Bytes()}
	}
	return files
}

func getStatic(t *testing.T, files fs.FS, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	p := &Portal{files: files}
	p.static(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
	return w
}

func TestBrowsersKeepNoCopyOfTheManual(t *testing.T) {
	w := getStatic(t, SampleFiles(t), "/portal/manual.json")
	if got := w.Body.String(); got != sampleManual {
		t.Errorf("got the body %q, want %q", got, sampleManual)
	}
	if got := w.Header().Get("Cache-Control"); got != "no-store" {
		t.Errorf("got Cache-Control %q, want no-store", got)
	}
}

func TestPortalWithoutFilesServesNoPage(t *testing.T) {
	w := getStatic(t, nil, "/portal/")
	if w.Code != http.StatusNotFound {
		t.Errorf("got status %d, want 404", w.Code)
	}
}
