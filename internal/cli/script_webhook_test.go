package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdWebhook is "webhook VARIABLE FILE". It starts a receiver, whose host:port the variable gets. The file
// gets a line with the path and the body of each request. While FILE.down exists, requests get no response.
func cmdWebhook(ts *testscript.TestScript, _ bool, args []string) {
	file, err := os.Create(ts.MkAbs(args[1]))
	ts.Check(err)
	web := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, err := os.Stat(file.Name() + ".down"); err == nil {
			panic(http.ErrAbortHandler)
		}
		body, _ := io.ReadAll(r.Body) // the script misses what is cut off
		_, _ = fmt.Fprintf(file, "%s %s\n", r.URL.Path, body)
	}))
	ts.Defer(func() {
		web.Close()
		_ = file.Close()
	})
	ts.Setenv(args[0], web.Listener.Addr().String())
}
