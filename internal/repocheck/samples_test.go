package repocheck

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"synod/app"
	"synod/app/apptest"
	"synod/examples/basic/basicapp"
	"synod/examples/logging/logapp"
	"synod/examples/nobuiltins/nobuiltinsapp"
	"synod/examples/programmability/programmabilityapp"
	"synod/internal/lab/promises"
)

// TestPromisedSamplesKeepTheirOperations keeps the operations of the sample applications, which
// CCF's own tests and clients call.
func TestPromisedSamplesKeepTheirOperations(t *testing.T) {
	offered := map[string]string{}
	for name, a := range map[string]*app.App{
		"basic": basicapp.New(), "logging": logapp.New(), "nobuiltins": nobuiltinsapp.New(), "programmability": programmabilityapp.New(),
	} {
		of := map[string]string{}
		if err := promises.AddOpenAPI(of, []byte(apptest.New(t, a).Anybody().Get("/app/api").Expect(200).Body())); err != nil {
			t.Fatal(err)
		}
		for operation, meaning := range of {
			offered[name+" "+operation] = meaning
		}
	}
	var bundle struct {
		Endpoints map[string]map[string]struct {
			Policies []any `json:"authn_policies"`
		}
	}
	if err := json.Unmarshal([]byte(readText(t, "examples/logging-ts/app.json")), &bundle); err != nil {
		t.Fatal(err)
	}
	for path, methods := range bundle.Endpoints {
		for method, endpoint := range methods {
			offered["logging-ts "+strings.ToUpper(method)+" "+path] = fmt.Sprint("for ", endpoint.Policies)
		}
	}
	promises.Keep(t, "testdata/promised-samples.txt", offered)
}
