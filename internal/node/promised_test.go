package node_test

import (
	"net/http"
	"testing"

	"synod/client"
	"synod/internal/lab/promises"
)

// TestPromisedDocumentsKeepTheirOperations keeps each operation under /node and /gov with its
// parameters and the properties of its responses, as the OpenAPI documents say it.
func TestPromisedDocumentsKeepTheirOperations(t *testing.T) {
	t.Parallel()
	s := start(t, nil)
	s.open()
	c := s.dial(nil)
	offered := map[string]string{}
	for _, path := range []string{"/node/api", "/gov/api", "/gov/api?api-version=2023-06-01-preview", "/gov/api?api-version=2024-07-01"} {
		r, err := c.Do(t.Context(), client.Request{Method: http.MethodGet, Path: path})
		if err != nil {
			t.Fatal(err)
		}
		of := map[string]string{}
		if err := promises.AddOpenAPI(of, r.Body); err != nil {
			t.Fatal(err)
		}
		for name, meaning := range of {
			offered[path+" "+name] = meaning
		}
	}
	promises.Keep(t, "testdata/promised-documents.txt", offered)
}
