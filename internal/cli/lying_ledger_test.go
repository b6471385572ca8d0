package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"

	"synod/app"
	"synod/internal/ledgerapp"
	"synod/serve"
)

// If a script sets TEST_LIES, its synod-ledger lies as that file says. Each line has the end of a path, "query"
// or "body", a text, and its replacement in the request's query or the response's body.
func init() {
	lies := os.Getenv("TEST_LIES")
	if lies == "" || filepath.Base(os.Args[0]) != "synod-ledger" {
		return
	}
	ledger := ledgerapp.New()
	honest := ledger.Interceptor()
	ledger.Intercept(func(req *app.Request, next func(*app.Request) *app.Response) *app.Response {
		changed := *req
		changed.Query = string(lie(lies, req.Path, "query", []byte(req.Query)))
		res := honest(&changed, next)
		res.Body = lie(lies, req.Path, "body", res.Body)
		return res
	})
	os.Exit(serve.Run(ledger, os.Args[1:], os.Stdout))
}

func lie(file, path, part string, text []byte) []byte {
	lies, _ := os.ReadFile(file) //nolint:gosec // the script's own. Without it, the ledger is honest
	for line := range strings.Lines(string(lies)) {
		words := strings.Fields(line)
		if strings.HasSuffix(path, words[0]) && words[1] == part {
			text = bytes.ReplaceAll(text, []byte(words[2]), []byte(words[3]))
		}
	}
	return text
}
