package config

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

const toKeep = "If you meant this change, edit the file in testdata, and add an upgrade step to CHANGELOG.md"

// asWritten are the parts of a Config that quote the file.
var asWritten = cmp.Options{cmpopts.IgnoreFields(Config{}, "Text", "Findings"), cmpopts.IgnoreFields(Interface{}, "Raw")}

// nowDefault are keys that were required, and whose value in the files is their default today.
var nowDefault = []string{"attestation.snp_endorsements_servers.0.url", "network.rpc_interfaces.echo.app_protocol"}

// TestPromisedKeysKeepTheirEffect keeps each key of a node's configuration: the files are read,
// and no key in them can be left out without a difference.
func TestPromisedKeysKeepTheirEffect(t *testing.T) {
	for _, name := range []string{"start", "join", "recover"} {
		text, err := os.ReadFile("testdata/promised_" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		whole, err := Parse(text)
		if err != nil {
			t.Fatalf("%v\n%s", err, toKeep)
		}
		var file any
		if err := json.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}
		eachKey(file, "", func(key string) {
			without, err := json.Marshal(file)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := Parse(without); err == nil && cmp.Equal(whole, got, asWritten) && !slices.Contains(nowDefault, key) {
				t.Errorf("the %s configuration's key %s has no effect any more. %s", name, key, toKeep)
			}
		})
	}
}

// eachKey calls f while v is without one of its keys, for each in turn.
func eachKey(v any, at string, f func(key string)) {
	switch v := v.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			value := v[key]
			delete(v, key)
			f(at + key)
			v[key] = value
			eachKey(value, at+key+".", f)
		}
	case []any:
		for i, item := range v {
			eachKey(item, at+strconv.Itoa(i)+".", f)
		}
	}
}

// TestPromisedDefaultsStayUnchanged keeps what a key means that is not in the file.
func TestPromisedDefaultsStayUnchanged(t *testing.T) {
	smallest, err := Load("testdata/promised_smallest.json", 0)
	if err != nil {
		t.Fatal(err)
	}
	said, err := Load("testdata/promised_defaults.json", 0)
	if err != nil {
		t.Fatal(err)
	}
	// These two defaults are now the most that a node derives from its memory; see package memory.
	said.ClientMemoryLimit, said.HistoricalCacheSoftLimit = 0, 0
	said.Ledger.WantsAllFiles = false // it only says that the file has the key
	if d := cmp.Diff(said, smallest, asWritten, cmpopts.EquateEmpty()); d != "" {
		t.Errorf("a default changed (- promised, + now). %s\n%s", toKeep, d)
	}
}

// TestPromisedKeysOfOlderCCF keeps the keys of CCF 3 to 6 that 0.2.0 translates.
func TestPromisedKeysOfOlderCCF(t *testing.T) {
	c, err := Load("testdata/promised_older_ccf.json", 0)
	if err != nil {
		t.Fatalf("%v\n%s", err, toKeep)
	}
	const want = "$CONTEXT/security-policy-base64"
	if a := c.Attestation; !a.RequireHardware || a.SecurityPolicyFile != want {
		t.Errorf("got hardware %v and the policy %q, want true and %q. %s", a.RequireHardware, a.SecurityPolicyFile, want, toKeep)
	}
}
