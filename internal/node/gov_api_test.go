package node_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

// TestEachGovernanceVersionHasAnOpenAPIDocument asks for the OpenAPI document of each version, and for
// the one that every application has.
func TestEachGovernanceVersionHasAnOpenAPIDocument(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, nil)
	s.open()
	c := s.dial(nil)
	for query, title := range map[string]string{
		"?api-version=2024-07-01": "Governance of a service", "?api-version=2023-06-01-preview": "Governance of a service", "": "CCF Governance API",
	} {
		r, err := c.Do(t.Context(), client.Request{Method: http.MethodGet, Path: "/gov/api" + query})
		if err != nil {
			t.Fatal(err)
		}
		var doc struct {
			Info  map[string]string         `json:"info"`
			Paths map[string]map[string]any `json:"paths"`
		}
		if err := json.Unmarshal(r.Body, &doc); err != nil {
			t.Fatal(err)
		}
		if doc.Info["title"] != title || query != "" && !strings.HasSuffix(query, doc.Info["version"]) {
			t.Errorf("%q: got %v, want the title %q and the version of the query", query, doc.Info, title)
		}
		path := "/gov/service/info"
		if query == "" {
			path = "/gov/commit"
		}
		if doc.Paths[path] == nil {
			t.Errorf("%q: no %s", query, path)
		}
	}
	if _, err := c.Do(t.Context(), client.Request{Method: http.MethodGet, Path: "/gov/api?api-version=1"}); err == nil || !strings.Contains(err.Error(), "UnsupportedApiVersionValue") {
		t.Errorf("got %v, want an error with %q", err, "UnsupportedApiVersionValue")
	}
}

// TestClassicGovernanceCallsAreCounted asks for the counts of the classic API.
func TestClassicGovernanceCallsAreCounted(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, nil)
	s.open()
	c := s.dial(nil)
	for path, status := range map[string]int{"/members": 200, "/proposals/1": 404, "/proposals/2": 404, "/unknown": 404} {
		if r, err := c.Do(t.Context(), client.Request{Path: "/gov" + path}); r == nil || r.Status != status {
			t.Errorf("%s: got %v, want the status %d", path, err, status)
		}
	}
	r, err := c.Do(t.Context(), client.Request{Path: "/gov/api/metrics"})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`{"calls":1,"errors":0,"failures":0,"method":"GET","path":"members","retries":0}`,
		`{"calls":2,"errors":2,"failures":0,"method":"GET","path":"proposals/{proposal_id}","retries":0}`,
	} {
		if !strings.Contains(string(r.Body), want) {
			t.Errorf("%s lacks %s", r.Body, want)
		}
	}
}
