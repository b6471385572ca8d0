//go:build linux

package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/image/launch"
	"synod/internal/lab/testkit"
)

// seatClouds has the zones of each cloud with seats, and what its stand-in logs.
var seatClouds = map[string]struct {
	zones            []string
	created, removed string // created has the seat's number, its zone and its generation
}{
	"azure-vms": {
		[]string{"1", "2", "3"},
		`name=bankseat%d clients=192.0.2.0/24 nodes=[0] seat=true zone=%s peers=["192.0.2.0","192.0.2.1","192.0.2.2"] generation=%d`,
		"az vm delete",
	},
	"google-tdx": {
		[]string{"europe-west4-a", "europe-west4-b", "us-central1-c"},
		`"bankseat%d","project":"p","zone":"%s","clients":"192.0.2.0/24","nodes":1,"seat":true,"peers":["192.0.2.0","192.0.2.1","192.0.2.2"],"generation":%d`,
		"state rm google_compute_disk.data",
	},
}

// account runs a cloud's script with seats, against the stand-ins.
type account struct {
	t     *testing.T
	dir   string
	run   func(...string) (string, error)
	words []string
}

func newAccount(t *testing.T, cloud string, zones ...string) *account {
	t.Helper()
	a := &account{t: t, dir: filepath.Join(t.TempDir(), `it's "a" $dir`)}
	err := os.Mkdir(a.dir, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	a.run = script(t, cloud, a.dir)
	a.words = []string{"PARTIES=.", "MEMBERS=", "CONSTITUTION=", "ZONES=" + strings.Join(zones, " ")}
	a.put("alice_party.json", `{"name": "alice", "member": {}}`)
	a.put("trust.json", `{"service_keys": ["key"], "consortium": {}, "tdx": "outdated"}`)
	a.put("whole", ".")
	a.states("voting", "voting", "voting")
	return a
}

func (a *account) put(name, text string) { put(a.t, filepath.Join(a.dir, name), text) }

func (a *account) remove(name string) {
	err := os.Remove(filepath.Join(a.dir, name))
	if err != nil {
		a.t.Fatal(err)
	}
}

func (a *account) states(states ...string) {
	var seats []map[string]string
	for i, state := range states {
		seats = append(seats, map[string]string{"name": fmt.Sprint("bank-", i), "state": state})
	}
	a.put("seats.json", string(testkit.Must(json.Marshal(seats))))
}

// up wants an exit code and a text, and returns the calls that this run has made.
func (a *account) up(code int, text string, words ...string) string {
	a.t.Helper()
	a.put("calls", "")
	out, err := a.run(slices.Concat(a.words, words)...)
	got := 0
	exit, failed := errors.AsType[*exec.ExitError](err)
	if failed {
		got = exit.ExitCode()
	}
	if got != code || !strings.Contains(out, text) {
		a.t.Fatalf("%v: got %v, want the code %d and %q:\n%s", words, err, code, text, out)
	}
	return read(a.dir, "calls")
}

// changesNothing fails if the script has called a cloud's program.
func (a *account) changesNothing(calls string) {
	a.t.Helper()
	if strings.Contains("\n"+calls, "\naz ") || strings.Contains(calls, "terraform") {
		a.t.Fatalf("want no call of the cloud:\n%s", calls)
	}
}

// checkValues wants values that the image accepts, with the other hosts as peers, and with one way to the service.
func (a *account) checkValues(seat int, founds bool) {
	a.t.Helper()
	dir := filepath.Join(a.dir, "bank", fmt.Sprint("seat", seat), "values")
	text := read(dir, launch.ValuesFile)
	n, err := launch.Merge(launch.Default(), []byte(text), launch.Options{})
	if err != nil {
		a.t.Fatalf("seat %d: %v", seat, err)
	}
	for _, name := range append(n.Seat.PublicFiles(), n.Seat.HostKeyFile) {
		read(dir, name)
	}
	for other := range 3 {
		if strings.Count(text, fmt.Sprintf(`"192.0.2.%d:8000"`, other)) != 1 {
			a.t.Errorf("seat %d: want the address of seat %d once:\n%s", seat, other, text)
		}
	}
	if strings.Contains(text, "party_files") != founds || strings.Contains(text, "trust_file") == founds {
		a.t.Errorf("seat %d: want party files only for the founding, and otherwise a trust file:\n%s", seat, text)
	}
	if testkit.Must(os.Stat(dir)).Mode().Perm()&0o077 != 0 {
		a.t.Errorf("other users can read %s, which has the host's key", dir)
	}
}

func TestSeatsAreFoundedAndReplaced(t *testing.T) {
	for name, cloud := range seatClouds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, name, cloud.zones...)
			creates := func(calls string, generation int, seats ...int) {
				t.Helper()
				for i, zone := range cloud.zones {
					if strings.Contains(calls, fmt.Sprintf(cloud.created, i, zone, generation)) != slices.Contains(seats, i) {
						t.Fatalf("want machine %d of the seats %v, each in its zone:\n%s", generation, seats, calls)
					}
				}
			}
			creates(a.up(1, "the first node is not verified"), 1, 0)
			a.put("trusted", "")
			a.changesNothing(a.up(6, "synod seat found"))
			a.checkValues(0, true)

			a.words = append(a.words, "TRUST=trust.json")
			a.put("quorum", "")
			creates(a.up(0, "bank-2 votes"), 1, 1, 2)
			a.checkValues(2, false)
			trust := read(a.dir, "bank/trust.json")
			if strings.Contains(trust, "virtual") || strings.Contains(trust, "outdated") || !strings.Contains(trust, "consortium") {
				t.Errorf("want the service of TRUST, and the code of POLICY without virtual nodes:\n%s", trust)
			}

			// The cloud fails halfway, and the next run continues.
			a.put("quota", "")
			calls := a.up(1, "", "replace", "0")
			if !strings.Contains(calls, cloud.removed) || strings.Contains(calls, "seat1") || strings.Contains(calls, "seat2") {
				t.Fatalf("want only the machine of seat 0 removed:\n%s", calls)
			}
			a.remove("quota")
			calls = a.up(0, "bank-0 votes")
			creates(calls, 2, 0)
			if strings.Contains(calls, cloud.removed) {
				t.Errorf("the new machine is removed too:\n%s", calls)
			}
			a.checkValues(0, false)

			// In an outage, a member at a new address must still get in.
			a.remove("quorum")
			calls = a.up(0, "", "CLIENTS=192.0.2.0/24,198.51.100.7/32")
			if strings.Count(calls, "198.51.100.7/32") != 3 || strings.Contains(calls, "image disk") {
				t.Errorf("want three new firewalls, and no new disk:\n%s", calls)
			}
		})
	}
}

func TestOneSeatInAnAccountDoesNoHarmToTheOthers(t *testing.T) {
	t.Parallel()
	a := newAccount(t, "azure-vms", "2")
	a.up(6, "1 of at least 3 hosts")
	a.put("abe_party.json", `{"name": "abe", "host": {"address": "198.51.100.1:8000"}}`)
	a.put("zoe_party.json", `{"name": "zoe", "host": {"address": "node.example.com:8000"}}`)
	a.changesNothing(a.up(1, "set PEERS"))
	a.words = append(a.words, "PEERS=198.51.100.0/24,192.0.2.0/32")
	a.changesNothing(a.up(6, "The host abe starts the service"))
	a.words = append(a.words, "TRUST=trust.json")
	a.changesNothing(a.up(1, "no machine could join"))
	a.put("quorum", "")
	a.put("trusted", "")
	calls := a.up(0, "bank-0 votes")
	if !strings.Contains(calls, `nodes=[0] seat=true zone=2 peers=["198.51.100.0/24","192.0.2.0/32"]`) {
		t.Errorf("want one machine, which the other hosts can reach:\n%s", calls)
	}
	a.changesNothing(a.up(1, "the service is founded", "TRUST="))

	a.states("voting", "voting", "silent")
	a.changesNothing(a.up(1, "do not vote: bank-2", "replace", "0"))
	a.states("unknown", "unknown", "unknown")
	a.changesNothing(a.up(1, "unknown", "replace", "0"))
	a.states("voting", "voting", "voting")
	a.put("whole", "192.0.2.0")
	a.changesNothing(a.up(1, "only bank-0 has the whole ledger", "replace", "0"))

	a.remove("quorum")
	a.changesNothing(a.up(1, "may have commits", "replace", "0"))
	a.changesNothing(a.up(1, "no host offers its ledger", "status"))
	a.put("offers", "bank-1 longest\n")
	a.changesNothing(a.up(6, "bank-1 longest", "status"))

	a.put("bank-0_party.json", `{"name": "bank-0", "host": {"address": "198.51.100.2:8000"}}`)
	a.changesNothing(a.up(1, "is not the file of this seat"))
}

func TestWrongVariablesReachNoCloud(t *testing.T) {
	t.Parallel()
	a := newAccount(t, "azure-vms", "1", "2", "3")
	for want, words := range map[string][]string{
		"has 1 twice":          {"ZONES=1 2 1"},
		"spaces between them":  {"ZONES=1,2,3"},
		"unset MEMBERS":        {"CONSTITUTION=mine"},
		"each member's":        {"PARTIES=missing"},
		"must be a trust file": {"TRUST=policy.json"},
		"has no seat 3":        {"TRUST=trust.json", "replace", "3"},
		"usage":                {"replace"},
		"service with seats":   {"PARTIES=", "replace", "1"},
	} {
		a.changesNothing(a.up(1, want, words...))
	}
}

func TestContainersWithoutSeatsGetZones(t *testing.T) {
	t.Parallel()
	a := newAccount(t, "azure-containers", "3", "1", "2")
	a.words = []string{"ZONES=3 1 2"}
	a.changesNothing(a.up(1, "each of the three nodes", "ZONES=1 2"))
	a.up(1, "the first node is not verified")
	parameters := strings.Join(strings.Fields(read(a.dir, "bank/parameters.json")), "")
	if !strings.Contains(parameters, `"zones":{"value":["3","1","2"]}`) {
		t.Errorf("the template does not get the zones:\n%s", parameters)
	}
	a.changesNothing(a.up(1, "choose another NAME", "ZONES=")) // Azure cannot move a group to another zone
}

func TestAzuresSizeIsCheckedAndRemembered(t *testing.T) {
	t.Parallel()
	a := newAccount(t, "azure-vms", "1")
	a.changesNothing(a.up(1, "want one with AMD SEV-SNP", "VM_SIZE=Standard_D2s_v6"))
	a.up(1, "GROUP is not set", "VM_SIZE=Standard_DC4as_v6", "GROUP=")
	calls := a.up(6, "")
	if !strings.Contains(calls, "size=Standard_DC4as_v6") {
		t.Errorf("want the size of the earlier run:\n%s", calls)
	}
}

func TestAzureGetsNoRangesThatOverlap(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"203.0.113.7,203.0.113.0/24,203.0.113.255/32,203.0.113.128/25": "203.0.113.0/24",
		"192.0.2.128/25,192.0.2.0/25,192.0.2.127,198.51.100.0":         "192.0.2.128/25,192.0.2.0/25,198.51.100.0",
		"192.0.2.1,192.0.2.1/32,192.0.2.10":                            "192.0.2.1,192.0.2.10",
		"192.0.2.200/24,192.0.2.3":                                     "192.0.2.200/24",
		"203.0.113.0/24,0.0.0.0/0":                                     "0.0.0.0/0",
		"wrong,192.0.2.0/24,192.0.2.0/33,wrong":                        "wrong,192.0.2.0/24,192.0.2.0/33", // Azure names these
	} {
		dir := t.TempDir()
		out, _ := script(t, "azure-vms", dir)("CLIENTS=" + given) // it stops at the first node, which nobody trusts
		calls := read(dir, "calls")
		if !strings.Contains(calls, " clients="+want+" ") {
			t.Errorf("%s: want the clients %s:\n%s\n%s", given, want, calls, out)
		}
	}

	a := newAccount(t, "azure-vms", "1", "2", "3")
	calls := a.up(1, "the first node is not verified", "CLIENTS=203.0.113.0/24,203.0.113.7", "PEERS=192.0.2.1,192.0.2.0/24,198.51.100.1")
	if !strings.Contains(calls, `clients=203.0.113.0/24 nodes=[0] seat=true zone=1 peers=["192.0.2.0/24","198.51.100.1"]`) {
		t.Errorf("want a seat's rules without overlaps:\n%s", calls)
	}
}
