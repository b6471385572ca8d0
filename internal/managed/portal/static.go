package portal

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
)

// ariaStyleHash is the SHA-256, in base64, of the style block that React Aria
// adds to the page. The tests in e2e/portal fail when it changes.
const ariaStyleHash = "38RhXrc7EdReTKsOm23ZPOCUgniTUUcjky8QOOrQx6o="

// static responds with a file of the portal, or with its page for any other
// address that a browser goes to: the page says if there is nothing.
func (p *Portal) static(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		fail(w, &problem{http.StatusMethodNotAllowed, "MethodNotAllowed", "Method not allowed. Use GET or HEAD."})
		return
	}
	if p.files == nil {
		fail(w, &problem{http.StatusNotFound, "NoPortal", "This binary was built without the portal. Use a build that includes it."})
		return
	}
	name := strings.TrimPrefix(path.Clean(r.URL.Path), "/portal")
	name = strings.TrimPrefix(name, "/")
	switch {
	case strings.HasPrefix(name, "assets/"):
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
		p.file(w, r, name)
	case name == "manual.json":
		// The name has no hash, so a browser that kept this file would show the manual of an earlier release.
		w.Header().Set("Cache-Control", "no-store")
		p.file(w, r, name)
	case strings.HasPrefix(name, "examples/"):
		if err := serveExample(w, strings.TrimPrefix(name, "examples/")); err != nil {
			fail(w, err)
		}
	case name == "verify.html":
		w.Header().Set("Content-Disposition", `attachment; filename="verify.html"`)
		w.Header().Set("Cache-Control", "no-store")
		if err := p.standalone(w); err != nil {
			fail(w, err)
		}
	default:
		if !wantsPage(name, strings.Join(r.Header.Values("Accept"), ",")) {
			fail(w, errNoSuchPage)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		p.file(w, r, "index.html")
	}
}

// wantsPage says whether a client takes a page at an address. Monitors and curl take
// anything, or do not say. So do the scripts and images of a page, which must not get a
// page: their names have an extension.
func wantsPage(name, accept string) bool {
	if strings.TrimSpace(accept) == "" {
		accept = "*/*"
	}
	quality, nearest := 0.0, 0 // the nearest range counts (RFC 9110 §12.5.1)
	for element := range strings.SplitSeq(accept, ",") {
		kind, params, err := mime.ParseMediaType(element)
		if err != nil {
			continue
		}
		near := slices.Index([]string{"", "*/*", "text/*", "text/html"}, kind)
		if near <= nearest || near < 3 && path.Ext(name) != "" {
			continue
		}
		quality, nearest = 1, near
		if q, given := params["q"]; given {
			quality, _ = strconv.ParseFloat(q, 64)
		}
	}
	return quality > 0
}

// file responds with a file, compressed as it is embedded if the client takes
// that.
func (p *Portal) file(w http.ResponseWriter, r *http.Request, name string) {
	b, err := fs.ReadFile(p.files, name+".gz")
	if errors.Is(err, fs.ErrNotExist) && name == "index.html" {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		if b, err = fs.ReadFile(p.files, "missing.html"); err == nil {
			_, _ = w.Write(b)
			return
		}
	}
	if err != nil {
		fail(w, errNoSuchPage)
		return
	}
	w.Header().Set("Content-Type", contentType(name))
	w.Header().Set("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		_, _ = w.Write(b) //nolint:gosec // a file of the portal
		return
	}
	plain, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		fail(w, err)
		return
	}
	_, _ = io.Copy(w, plain) //nolint:gosec // our own file
}

// standalone responds with the page that needs no server: it is put together from
// the page and the verifier, which is embedded once.
func (p *Portal) standalone(w http.ResponseWriter) error {
	page, err := fs.ReadFile(p.files, "verify.html.gz")
	if err != nil {
		return errNoSuchPage
	}
	verifiers, err := fs.Glob(p.files, "assets/verifier-*.wasm.gz")
	if err != nil || len(verifiers) != 1 {
		return errNoSuchPage
	}
	wasm, err := fs.ReadFile(p.files, verifiers[0])
	if err != nil {
		return err
	}
	plain, err := gzip.NewReader(bytes.NewReader(page))
	if err != nil {
		return err
	}
	text, err := io.ReadAll(plain)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	before, after, _ := bytes.Cut(text, []byte("@WASM@"))
	_, _ = w.Write(before)
	_, _ = io.WriteString(w, base64.StdEncoding.EncodeToString(wasm))
	_, _ = w.Write(after)
	return nil
}

func contentType(name string) string {
	switch ext := path.Ext(name); ext {
	case ".wasm":
		return "application/wasm"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	case ".html":
		return "text/html; charset=utf-8"
	default: // on Windows, other software can change these types
		return mime.TypeByExtension(ext)
	}
}
