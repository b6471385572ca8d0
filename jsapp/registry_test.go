package jsapp_test

import (
	"encoding/json"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/lab/testkit"
	"synod/jsapp"
)

// scripted is a service whose scripts have the endpoint GET /run.
type scripted struct {
	*apptest.Service
	t        *testing.T
	registry *jsapp.Registry
}

func newScripted(t *testing.T, cfg jsapp.Config) scripted {
	cfg.Prefix = "public:scripts"
	registry := testkit.Must(jsapp.New(cfg))
	return scripted{apptest.New(t, app.New("scripted").Resolve(registry.Resolver())), t, registry}
}

func (s scripted) install(openapi, source string) {
	s.t.Helper()
	endpoint := `{"js_module":"m.js","js_function":"run","mode":"readonly","forwarding_required":"never","authn_policies":[],"openapi":` + openapi + `}`
	s.Write(func(tx app.Tx) {
		err := s.registry.Install(s.t.Context(), tx, &jsapp.Bundle{
			Metadata: jsapp.Metadata{Endpoints: map[string]map[string]json.RawMessage{"/run": {"get": json.RawMessage(endpoint)}}},
			Modules:  []jsapp.Module{{Name: "m.js", Module: source}},
		})
		if err != nil {
			s.t.Fatal(err)
		}
	})
}

func TestScriptsAndHandlersShareTheClock(t *testing.T) {
	var s scripted
	// The hour passes during the script's call, and must not count toward its time limit.
	wait := func(c *app.Context, _ []json.RawMessage) (any, error) {
		s.Advance(time.Hour)
		return c.Now().UnixMilli(), nil
	}
	s = newScripted(t, jsapp.Config{Globals: []jsapp.Global{{Name: "native", Functions: map[string]jsapp.Function{"wait": {Call: wait}}}}})
	s.install(`{}`, `export const run = () => ({ body: [Date.now(), native.wait(), +new Date()] })`)
	s.SetClock(time.UnixMilli(7))
	s.Anybody().Get("/run").ExpectBody("[7,3600007,3600007]")
}

func TestFeedKeepsTheRestrictions(t *testing.T) {
	s := newScripted(t, jsapp.Config{Restrict: func(table string) (bool, bool, string) { return table != "native", true, "" }})
	s.install(`{"x-synod-feed":{"maps":["own"]}}`, `export const run = () => ({})`)
	s.Anybody().Get("/run").ExpectError(500, synod.CodeInternalError) // its author has not said who gets the private rows
	s.install(`{"x-synod-feed":{"maps":["own"],"every_row":true}}`, `export const run = () => ({})`)
	s.Anybody().Get("/run").Expect(200)
	s.install(`{"x-synod-feed":{"maps":["own","native"]}}`, `export const run = () => ({})`)
	s.Anybody().Get("/run").ExpectError(403, synod.CodeAuthorizationFailed)
}
