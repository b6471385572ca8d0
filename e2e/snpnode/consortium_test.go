//go:build e2e && linux

package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

const patience = 2 * time.Minute

// nodesCode is the measurement of the nodes. That of the workloads is another.
var nodesCode = strings.Repeat("c0", 48)

// consortium has three parties, each with a member, a seat on a simulated SEV-SNP machine, and a keeper.
type consortium struct {
	harness.Runner
	t       *testing.T
	root    *simulated.Root
	parties []*party
	actions string // the file with the constitution's own actions
}

type party struct {
	name, address, nodeAddress string
	seat, keeper               *harness.Process
}

func (p *party) url() string { return "https://" + p.address }

func newConsortium(t *testing.T) *consortium {
	t.Helper()
	c := &consortium{Runner: harness.Runner{Dir: t.TempDir(), Timeout: patience}, t: t, root: testkit.Must(simulated.NewRoot())}
	testkit.NoError(t, os.Mkdir(c.path("bin"), 0o700))
	for _, name := range []string{"synod", "synod-node", "workload"} {
		testkit.NoError(t, os.Symlink(testkit.Must(os.Executable()), c.path("bin/"+name)))
	}
	testkit.NoError(t, os.WriteFile(c.path("amd.pem"), c.root.PEM(), 0o600))
	harness.WriteJSON(t, c.path("machine.json"), object{"root": "amd.pem", "measurement": nodesCode, "security_policy": policyText})
	c.Env = []string{
		"PATH=" + c.path("bin") + ":" + os.Getenv("PATH"), "XDG_STATE_HOME=" + c.path("state"), "XDG_CONFIG_HOME=" + c.path("config"),
		"SYNOD_SIMULATED_ROOT=" + c.path("amd.pem"), "SYNOD_SIMULATED_SNP=" + c.path("machine.json"),
	}
	for i := range 3 {
		c.parties = append(c.parties, &party{name: fmt.Sprint("member", i), address: ports.Address(t), nodeAddress: ports.Address(t)})
	}
	return c
}

func (c *consortium) path(name string) string { return filepath.Join(c.Dir, name) }

func (c *consortium) synod(format string, a ...any) string {
	c.t.Helper()
	return c.Run(c.t, c.path("bin/synod"), strings.Fields(fmt.Sprintf(format, a...))...)
}

func (c *consortium) start(format string, a ...any) *harness.Process {
	c.t.Helper()
	return c.Start(c.t, syscall.SIGKILL, c.path("bin/synod"), strings.Fields(fmt.Sprintf(format, a...))...)
}

// await repeats a command until it succeeds, and has printed a text so many times.
func (c *consortium) await(text string, times int, format string, a ...any) {
	c.t.Helper()
	testkit.Retry(c.t, patience, func() error {
		out, code := c.TryCombined(c.t, c.path("bin/synod"), strings.Fields(fmt.Sprintf(format, a...))...)
		if code != 0 || strings.Count(out, text) < times {
			return fmt.Errorf("synod %s: exit code %d, want 0 and %d times %q:\n%s", format, code, times, text, out)
		}
		return nil
	})
}

const partyFiles = "member0_party.json member1_party.json member2_party.json"

// found has the steps of docs/operate/seats.md for confidential hardware.
func (c *consortium) found(actions string) {
	c.t.Helper()
	c.actions = actions
	for _, p := range c.parties {
		c.synod("seat keygen --name %s --address %s", p.name, p.address)
	}
	c.startSeats()
	harness.WriteJSON(c.t, c.path("code.json"), object{"format": "synod attestation policy 1", "snp": object{
		"host_data": []object{{"value": digestOf(policyText)}}, "measurements": []object{{"value": nodesCode}},
		"minimum_tcb": []object{{"cpuid": "00a00f11", "boot_loader": 4, "tee": 0, "snp": 24, "microcode": 219}},
	}})
	var founders []*harness.Process
	for i, p := range c.parties {
		out := []string{"trust.json", "trust1.json", "trust2.json"}[i]
		founders = append(founders, c.start("seat found --as %s --policy code.json --actions %s --out %s %s", p.name, actions, out, partyFiles))
	}
	for _, founder := range founders {
		if founder.Wait(c.t) != 0 {
			c.t.Fatal("a founder has failed")
		}
	}
	c.Env = append(c.Env, "SYNOD_URL="+c.parties[0].url(), "SYNOD_POLICY="+c.path("trust.json"))
	c.awaitSeats()
}

func (c *consortium) startSeats() {
	c.t.Helper()
	for i, p := range c.parties {
		first := ""
		if i == 0 {
			first = "--start --actions " + c.actions
		}
		p.seat = c.start("seat run --as %[1]s_host --dir %[1]s_seat --policy trust.json --node %s --node-address %s --offer-after 1s %s %s",
			p.name, c.path("bin/synod-node"), p.nodeAddress, first, partyFiles)
	}
}

func (c *consortium) awaitSeats() {
	c.t.Helper()
	c.await("voting", len(c.parties), "seat list --timeout 3s")
}

func (c *consortium) setUpKeepers() {
	c.t.Helper()
	for _, p := range c.parties {
		c.synod("keeper setup --as %[1]s --dir %[1]s_keeper --url %s --wait 1s --interval 1s", p.name, p.url())
	}
	c.startKeepers()
}

func (c *consortium) startKeepers() {
	c.t.Helper()
	for _, p := range c.parties {
		p.keeper = c.start("keeper run --dir %s_keeper", p.name)
	}
}

// primary asks the nodes with a plain client.
func (c *consortium) primary(web *http.Client) *party {
	c.t.Helper()
	found := -1
	testkit.Eventually(c.t, patience, "a primary", func() bool {
		found = slices.IndexFunc(c.parties, func(p *party) bool {
			response, err := web.Get(p.url() + "/node/primary")
			if err != nil {
				return false
			}
			defer response.Body.Close()
			return response.StatusCode == http.StatusOK && response.Request.URL.Host == p.address // a follower redirects
		})
		return found >= 0
	})
	return c.parties[found]
}

// freeze stops a party's node without ending it, and its seat, which would replace the node.
func (c *consortium) freeze(p *party) {
	c.t.Helper()
	testkit.NoError(c.t, syscall.Kill(p.seat.PID(), syscall.SIGSTOP))
	node := c.nodeOf(p)
	testkit.NoError(c.t, syscall.Kill(node, syscall.SIGSTOP))
	testkit.Eventually(c.t, patience, "the node's stop", func() bool {
		threads := testkit.Must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", node)))
		return !slices.ContainsFunc(threads, func(file string) bool {
			stat, _ := os.ReadFile(file) // a thread that has ended is missing in the next round
			return !strings.Contains(string(stat), ") T ")
		})
	})
}

// nodeOf returns the ID of the process that a party's seat runs now.
func (c *consortium) nodeOf(p *party) int {
	c.t.Helper()
	for _, file := range testkit.Must(filepath.Glob(c.path(p.name + "_seat/nodes/*/node.pid"))) {
		id := strings.TrimSpace(harness.ReadText(c.t, file))
		status, _ := os.ReadFile("/proc/" + id + "/status") // an earlier node has ended
		if strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", p.seat.PID())) {
			return testkit.Must(strconv.Atoi(id))
		}
	}
	c.t.Fatalf("%s's seat runs no node", p.name)
	return 0
}

// cutPower kills all programs of the parties. The kernel kills each node with its seat.
func (c *consortium) cutPower() {
	c.t.Helper()
	for _, p := range c.parties {
		p.keeper.Kill(c.t)
		p.seat.Kill(c.t)
	}
}

func (c *consortium) restorePower() {
	c.t.Helper()
	c.startSeats()
	c.startKeepers()
}
