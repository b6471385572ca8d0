//go:build linux

package deploy

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/seat/local"
)

// checkGroup compares the last deployment with what confcom has made the policy of.
func (a *account) checkGroup(files string) {
	a.t.Helper()
	var got struct {
		Parameters struct {
			Command struct{ Value []string }
			Files   struct{ Value map[string]map[string][]byte }
		}
	}
	testkit.NoError(a.t, json.Unmarshal([]byte(read(a.dir, "bank/parameters.json")), &got))
	command := string(testkit.Must(json.Marshal(got.Parameters.Command.Value)))
	covered := strings.Join(strings.Fields(read(a.dir, "bank/template.json")), "")
	if !strings.Contains(covered, `"command":`+command) || !strings.Contains(command, `"seat","run"`) || strings.Contains(command, "virtual") {
		a.t.Errorf("want a seat on hardware, whose command the policy covers: %s\n%s", command, covered)
	}
	volume := got.Parameters.Files.Value["node0"]
	names := strings.Join(slices.Sorted(maps.Keys(volume)), " ")
	if names != "0_party.json 1_party.json 2_party.json 3_party.json host_cert.pem host_privk.pem "+files {
		a.t.Errorf("the volume has %s", names)
	}
	m := local.Machine{Addresses: testkit.Must(local.NewAddresses("a:8000", "", "")), Settings: testkit.Must(local.ParseSettings(volume["settings.json"]))}
	testkit.NoError(a.t, m.Check())
}

func TestContainersKeepSeatsUnderOnePolicy(t *testing.T) {
	t.Parallel()
	a := newAccount(t, "azure-containers", "3", "1", "2")
	has := func(text string, wanted bool, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if strings.Contains(text, part) != wanted {
				t.Fatalf("want %q to be there (%v):\n%s", part, wanted, text)
			}
		}
	}
	a.words = append(a.words, "IMAGE=registry/synod:1")
	a.put("image.tar", "synod-node:1")
	has(a.up(1, "a seat needs synod too"), false, "docker push")
	a.put("image.tar", "synod:1")
	calls := a.up(1, "the first node is not verified")
	has(calls, true, `["bankseat0",["3"],1]`, "https://bankseat0-0.westeurope.azurecontainer.io:8000")
	has(calls, false, `["bankseat1"`, `["bankseat2"`)
	a.checkGroup("settings.json")
	has(read(a.dir, "bank/policy.json"), true, "registry/synod:1")
	has(calls, true, "--enable-stdio")
	has(calls, false, "--save-to-file")
	policy := read(a.dir, "bank/policy.rego")
	if policy != `"registry/synod:1"` {
		t.Errorf("got the security policy %q, want it without confcom's messages and newlines", policy)
	}

	a.put("trusted", "")
	a.put("quorum", "")
	a.words = append(a.words, "TRUST=trust.json")
	calls = a.up(0, "bank-2 votes")
	has(calls, true, `["bankseat1",["1"],1]`, `["bankseat2",["2"],1]`)
	has(calls, false, `["bankseat0"`, "confcom")
	a.checkGroup("settings.json trust.json")

	// A new release first gets only its policy, for the members' vote.
	a.put("image.tar", "synod:2")
	has(a.up(1, "give IMAGE a new tag"), false, "docker")
	a.words = append(a.words, "IMAGE=registry/synod:2")
	has(a.up(0, "Members must accept"), false, "az deployment", "az container")
	for i, zone := range []string{"3", "1", "2"} {
		calls = a.up(0, "votes", "replace", fmt.Sprint(i))
		has(calls, true, fmt.Sprintf("delete --resource-group g --name bankseat%d-0", i), fmt.Sprintf(`["bankseat%d",["%s"],2]`, i, zone))
		has(read(a.dir, "bank/trust.json"), true, "registry/synod:1", "registry/synod:2")
	}
	a.changesNothing(a.up(0, "voting", "status"))
	has(read(a.dir, "bank/trust.json"), false, "registry/synod:1")
}
