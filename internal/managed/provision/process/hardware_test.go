package process

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestNodesAreVirtualUnlessEvidenceIsConfigured: nodes are virtual unless the configuration asks for evidence. Then they must not
// become virtual by accident, and they find the files and servers of their machine.
func TestNodesAreVirtualUnlessEvidenceIsConfigured(t *testing.T) {
	for name, value := range map[string]string{
		"UVM_SECURITY_CONTEXT_DIR": "/context", "Fabric_NodeIPOrFQDN": "10.0.0.1", "SECRET_TOKEN": "x", "CCF_PLATFORM_OVERRIDE": "Virtual",
	} {
		t.Setenv(name, value)
	}
	const server = `"snp_endorsements_servers":[{"type":"THIM","url":"$Fabric_NodeIPOrFQDN:2377"}]`
	const cache = `"snp_endorsements_cache_directory":"../../endorsements"`
	const fetch = "SYNOD_FETCH_MISSING_FILES=true SYNOD_LARGE_LEDGER_FILES=true"
	for part, want := range map[string]struct{ config, env string }{
		"":                 {"", "CCF_PLATFORM_OVERRIDE=Virtual " + fetch},
		" null\n":          {"", "CCF_PLATFORM_OVERRIDE=Virtual " + fetch},
		"{}":               {`{"require_hardware":true,` + cache + `}`, fetch + " UVM_SECURITY_CONTEXT_DIR=/context"},
		"{" + server + "}": {`{"require_hardware":true,` + cache + "," + server + "}", "Fabric_NodeIPOrFQDN=10.0.0.1 " + fetch + " UVM_SECURITY_CONTEXT_DIR=/context"},
		`{"require_hardware":false, "snp_endorsements_cache_directory":"/c"}`: {`{"require_hardware":false,"snp_endorsements_cache_directory":"/c"}`, fetch + " UVM_SECURITY_CONTEXT_DIR=/context"},
	} {
		d, err := New(Options{Dir: t.TempDir(), Parent: "/proc/self/exe", Attestation: []byte(part)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := d.StopAll(context.WithoutCancel(t.Context())); err != nil {
				t.Error(err)
			}
		})
		// The node writes its environment.
		home := d.home("net-1", start(t, d, spec(t, "env > env.tmp; mv env.tmp env; "+standIn)).Ordinal)
		await(t, d, 0, listens)
		text, err := os.ReadFile(filepath.Join(home, "env"))
		if err != nil {
			t.Fatal(err)
		}
		// The shell adds four variables. TestNodesKeepTheirMemoryAndAreCounted checks the fifth.
		env := slices.DeleteFunc(strings.Fields(string(text)), func(line string) bool {
			return slices.Contains([]string{"PWD", "OLDPWD", "SHLVL", "_", "GOMEMLIMIT"}, strings.SplitN(line, "=", 2)[0])
		})
		slices.Sort(env)
		if got := strings.Join(env, " "); got != want.env {
			t.Errorf("%s: environment %s, want %s", part, got, want.env)
		}
		text, err = os.ReadFile(configFile(home))
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(strings.Fields(string(text)), "")
		if want.config != "" && !strings.Contains(got, `"attestation":`+want.config) || want.config == "" && strings.Contains(got, "attestation") {
			t.Errorf("%s: configuration %s, want %s", part, got, want.config)
		}
	}
	if _, err := New(Options{Dir: t.TempDir(), Attestation: []byte("[]")}); err == nil || !strings.Contains(err.Error(), "nodes.attestation is not a JSON object") {
		t.Errorf("a list: %v", err)
	}
}
