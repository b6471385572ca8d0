package provision

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"

	"synod/client"
	"synod/constitutions"
	"synod/internal/managed/model"
)

//go:embed sample/bank.js
var sampleModule string

// sampleAction is the action that installs the first application: the sample, or an example. It also sets a
// ledger up.
const sampleAction = "install_sample_application"

// sampleBundle returns the bundle of the sample application, in the form of set_js_app.
func sampleBundle() map[string]any {
	endpoint := func(function, mode, summary, body string) map[string]any {
		openapi := map[string]any{"summary": summary, "parameters": json.RawMessage(`[{"name":"account","in":"path","required":true,"schema":{"type":"string"},"example":"alice"}]`)}
		if body != "" {
			openapi["requestBody"] = json.RawMessage(`{"content":{"application/json":{"example":` + body + `}}}`)
		}
		return map[string]any{
			"js_module": "bank.js", "js_function": function, "mode": mode, "forwarding_required": map[string]string{"readwrite": "always", "readonly": "sometimes"}[mode],
			"authn_policies": []string{"user_cert", "member_cert"}, "openapi": openapi,
		}
	}
	return map[string]any{
		"modules": []any{map[string]any{"name": "bank.js", "module": sampleModule}},
		"metadata": map[string]any{"endpoints": map[string]any{
			"/account/{account}":  map[string]any{"put": endpoint("openAccount", "readwrite", "Opens an account.", ""), "get": endpoint("getBalance", "readonly", "Returns the balance.", "")},
			"/deposit/{account}":  map[string]any{"post": endpoint("deposit", "readwrite", "Pays into an account.", `{"value":100}`)},
			"/transfer/{account}": map[string]any{"post": endpoint("transfer", "readwrite", "Pays to another account.", `{"to":"bob","value":30}`)},
		}},
	}
}

// servesSample returns an error if the nodes cannot serve the sample because they run a native
// application.
func servesSample(ctx context.Context, c *client.Client) error {
	application, err := c.Application(ctx)
	if err == nil && application == client.ApplicationNative {
		err = &model.Error{
			Code: model.CodeNativeApplication, Target: model.TargetApplication,
			Message: "This server's nodes run a native application, which cannot serve JavaScript. Create the network with the application " + model.AppCustom + ".",
		}
	}
	return err
}

// sampleConstitution returns the constitution for a network that starts with the sample.
func sampleConstitution() (string, error) {
	bundle, err := json.Marshal(sampleBundle())
	if err != nil {
		return "", fmt.Errorf("encode the sample application: %w", err)
	}
	return installing(bundle), nil
}

// installing returns the managed constitution with more actions, and with one that installs a
// bundle. The text contains the application, because JSON is also JavaScript. So members can see
// what the operator may install, and that it may install nothing else.
func installing(bundle []byte, actions ...string) string {
	return constitutions.Managed(append(actions, fmt.Sprintf(`// The application that this service was created with.
actions.set(%q, {
  check: wantsNothing,
  run: () => actions.get("set_js_app").run({ bundle: %s }),
});
`, sampleAction, bundle))...)
}
