package jsapp_test

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/jsapp"
)

// The value of a panic can be private. It would reach the host if the node logged it, or stopped with it.
func TestPanicBelowAScriptFailsOnlyItsRequest(t *testing.T) {
	registry, err := jsapp.New(jsapp.Config{
		Prefix:   "public:scripts",
		Restrict: func(string) (bool, bool, string) { panic("PRIVATE") },
		Globals: []jsapp.Global{{Name: "native", Functions: map[string]jsapp.Function{
			"fail": {Call: func(*app.Context, []json.RawMessage) (any, error) { panic("PRIVATE") }},
		}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	registry.LogTo(slog.New(slog.NewTextHandler(&log, nil)))
	a := app.New("careless")
	a.Resolve(registry.Resolver())
	s := apptest.New(t, a)
	s.Write(func(tx app.Tx) {
		err = registry.Install(t.Context(), tx, &jsapp.Bundle{
			Metadata: jsapp.Metadata{Endpoints: map[string]map[string]json.RawMessage{"/run": {
				"post": json.RawMessage(`{"js_module":"m.js","js_function":"run","mode":"readwrite","forwarding_required":"never","authn_policies":[]}`),
			}}},
			Modules: []jsapp.Module{{Name: "m.js", Module: `export const run = (r) => ({ body: eval(r.body.text()) })`}},
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	s.Anybody().Post("/run", "native.fail()").ExpectError(500, synod.CodeInternalError)
	s.Anybody().Post("/run", "ccf.kv.t.size").ExpectError(500, synod.CodeInternalError)
	s.Anybody().Post("/run", "1 + 1").ExpectBody("2")
	if strings.Contains(log.String(), "PRIVATE") {
		t.Errorf("the log has the value of a panic: %s", &log)
	}
}
