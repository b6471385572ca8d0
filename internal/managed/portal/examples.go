package portal

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/built"
)

// serveExample responds with a first application, from which the wizard makes a charter. It is one of the
// portal's files, and not a route of the API: with Local, it must come from the member's own binary.
func serveExample(w http.ResponseWriter, name string) error {
	if !slices.Contains(model.FirstApps(), name) {
		return errNoSuchPage
	}
	example, err := built.Application(name)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // the constitution has the bundle's exact bytes
	err = encoder.Encode(example)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "application/json")
	_, err = text.WriteTo(w)
	return err
}
