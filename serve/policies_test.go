package serve

import (
	"strings"
	"testing"

	"synod/app"
	"synod/internal/node/frontend"
)

func TestEndpointWithoutAPolicyDoesNotStart(t *testing.T) {
	a := app.New("notes")
	a.Get("/health", nil, app.NoAuth)
	err := frontend.CheckPolicies(a)
	if err != nil {
		t.Fatal(err)
	}
	a.Get("/notes", nil)
	var out strings.Builder
	code := Run(a, []string{"--config", "missing.json"}, &out)
	if code != exitValidation || !strings.Contains(out.String(), "no authentication policy: GET /notes.") {
		t.Errorf("got exit code %d and %q, want a refusal that names only GET /notes", code, &out)
	}
}
