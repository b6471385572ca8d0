//go:build e2e

package examples

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/internal/script/scaffold"
)

// managed is a running managed service.
type managed struct{ Portal, Data string }

func startManaged(t *testing.T) *managed {
	t.Helper()
	var m managed
	background(t, &m, nil, "server", "--temp", "--listen", "127.0.0.1:0")
	return &m
}

// A project from a template stands alone, and is exactly what a managed network with this
// application runs.
func TestTemplatesMatchManagedApps(t *testing.T) {
	server, home, synod := startManaged(t), t.TempDir(), repo(t, "bin", "synod")
	packages := "" // of the previous project: all have the same
	for _, template := range scaffold.Templates() {
		dir := filepath.Join(home, "my-"+template.Name)
		must(t, home, synod, "app", "init", dir, "--template", template.Name)
		if packages == "" {
			must(t, dir, "npm", "ci", "--prefer-offline", "--no-audit", "--no-fund")
		} else if err := os.Rename(packages, filepath.Join(dir, "node_modules")); err != nil {
			t.Fatal(err)
		}
		packages = filepath.Join(dir, "node_modules")
		must(t, dir, "npm", "run", "check")

		var network struct {
			URL         string `json:"url"`
			ServiceCert string `json:"service_cert"`
		}
		if err := json.Unmarshal([]byte(must(t, home, synod, "network", "up", template.Name, "--app-type", template.Name, "--data", server.Data, "-o", "json")), &network); err != nil {
			t.Fatal(err)
		}
		s := &service{URL: network.URL, ServiceCert: filepath.Join(home, network.ServiceCert), Dir: dir, bin: filepath.Dir(synod)}
		s.synod(t, "app", "diff", ".")
		if page := s.call(t, "", http.MethodGet, "/app/", nil); page.Status != http.StatusOK || !strings.Contains(string(page.Body), "</html>") {
			t.Errorf("%s: the page: %d %.200s", template.Name, page.Status, page.Body)
		}
		constitution := string(s.call(t, "", http.MethodGet, "/gov/service/constitution?api-version=2024-07-01", nil).Body)
		own := strings.TrimPrefix(s.synod(t, "constitution", "join", "default", "--actions", "constitution"), shippedActions(t))
		actions := regexp.MustCompile(`actions\.set\(['"]\w+['"]`).FindAllString(own, -1)
		if len(actions) == 0 {
			t.Errorf("%s has no actions", template.Name)
		}
		for _, action := range actions {
			if !strings.Contains(constitution, action) {
				t.Errorf("%s: the network's constitution lacks %s", template.Name, action)
			}
		}
	}
}

func shippedActions(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(repo(t, "constitutions", "default", "actions.js"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestExamplesLeadToAResult creates a network with each example in the portal, and follows its checklist.
func TestExamplesLeadToAResult(t *testing.T) {
	must(t, ".", repo(t, "tools", "browser"))
	server := startManaged(t)
	t.Log(must(t, ".", "node", "wizard.mjs", server.Portal, repo(t, "bin"), t.TempDir()))
}
