//go:build e2e

package managed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/release"
	"synod/internal/managed/telemetry"
	"synod/internal/node/nodewire"
)

// realFaults has the scenarios, each with the rules that it must fire. The longest come first.
var realFaults = []struct {
	name  string
	run   func(*testing.T) *watched
	rules []string
}{
	{"elections", stallPrimaries, []string{"SynodElections"}},
	{"memory", fillMemory, []string{"SynodMemoryNearlyFull", "SynodStoreFull"}},
	{"ledger", damageLedger, []string{"SynodLedgerDamaged", "SynodNodeDown", "SynodMetricsMissing"}},
	{"quorum", loseQuorum, []string{"SynodNetworkUnavailable", "SynodQuorumAtRisk", "SynodNetworkDegraded", "SynodDisksKept"}},
	{"requests", failRequests, []string{"SynodRequestErrors", "SynodSlowRequests"}},
	{"jobs", failJob, []string{"SynodJobFailing"}},
	{"stall", stallRepair, []string{"SynodStalled"}},
	{"batches", refuseBatch, []string{"SynodBatchesRefused"}},
	{"shipper", shipWithOldCertificate, []string{"SynodCredentialEndsSoon"}},
	{"disk", fillDisk, []string{"SynodDiskNearlyFull"}},
	{"upkeep", obstructUpkeep, []string{"SynodLogExportFailing", "SynodLogLinesDropped", "SynodNodeNotAllowed", "SynodCertificateEndsSoon", "SynodBackupOverdue"}},
	{"opening", joinWhileOpening, []string{"SynodWaitingForMembers", "SynodForeignNode"}},
	{"reboot", forbidSealing, []string{"SynodRebootNeedsPeople"}},
	{"hardware", lackRevocationList, []string{"SynodRevocationListMissing"}},
}

// faultsInCI are the scenarios that warn of lost data, or of a node that must not be trusted. For the others,
// CI has only the rules, in TestAlertRulesFireOnlyOnFaults.
var faultsInCI = []string{"ledger", "quorum", "opening", "hardware"}

// TestRealFaultsFireEachAlert breaks real networks, and sees the alerts begin in Prometheus and in the server.
// It fails for a rule without a scenario.
func TestRealFaultsFireEachAlert(t *testing.T) {
	// Only a runtime class of Kubernetes causes this one. TestNetworkThatRunsWithoutDisksGoesOnAndSaysSo in
	// the operator has the fault, and TestAlertRulesFireOnlyOnFaults the rule.
	covered := []string{"SynodDisksNotDurable"}
	// Only a virtual machine has a clock of its own. TestClockFollowsOnlyCertifiedServers in e2e/image has these faults.
	covered = append(covered, "SynodClockWrong", "SynodClockNotSynchronized")
	// Only a node on TDX has this fault. TestServiceOnTDXOutlivesATCBUpdate in internal/node has it and its metric.
	covered = append(covered, "SynodTDXFirmwareNeedsAttention")
	// Only an attached network has this condition. TestPartiesAttachTheirServers in e2e/seats has the fault.
	covered = append(covered, "SynodHistoryUnproven")
	var scenarios sync.WaitGroup
	// The scenarios mostly wait, and t.Parallel would run only one for each CPU. With all at once, scrapes
	// time out on a busy machine.
	slots := make(chan struct{}, 4)
	for _, fault := range realFaults {
		covered = append(covered, fault.rules...)
		slots <- struct{}{}
		scenarios.Go(func() {
			defer func() { <-slots }()
			t.Run(fault.name, func(t *testing.T) {
				if !slices.Contains(faultsInCI, fault.name) {
					tier.Search(t, "make long")
				}
				if fired := fault.run(t).fired; !slices.Equal(slices.Compact(fired), fault.rules) {
					t.Errorf("got the alerts %q, want %q", fired, fault.rules)
				}
			})
		})
	}
	scenarios.Wait()
	for _, r := range telemetry.Rules {
		if !slices.Contains(covered, r.Name) {
			t.Errorf("no real fault fires %s: add one to realFaults", r.Name)
		}
	}
}

// damageLedger changes a byte on a follower. Then the node and the server disappear, which must resolve nothing.
func damageLedger(t *testing.T) *watched {
	x := newWorld(t).watch(desired(3, newMember(t, false)), nil)
	follower := backups(x.nodes)[0]
	flip := func() { x.flipLedgerByte(follower) }
	x.turn(flip, "SynodLedgerDamaged")
	flip()
	x.quiet("SynodLedgerDamaged")
	x.turn(flip, "SynodLedgerDamaged")

	const ofNode = `ALERTS{alertname="SynodLedgerDamaged",node!=""}`
	x.await(ofNode, "network", "bank", "net1")
	x.turn(func() {
		for _, n := range backups(x.nodes) { // without a majority, the server cannot replace them
			x.signal("net1", n, syscall.SIGKILL)
		}
	}, "SynodNodeDown")
	const unavailable = `ALERTS{alertname="SynodNetworkUnavailable",severity="critical"}`
	x.await(unavailable, "network", "net1")
	x.awaitOwn("SynodLedgerDamaged", true)
	x.turn(x.api.Close, "SynodMetricsMissing")
	x.await(`max_over_time(up{job="synod"}[5s]) == 0`, "job", "synod") // all rules were evaluated since
	x.await(ofNode, "network", "bank", "net1")
	x.await(unavailable, "network", "net1")
	return x
}

func failRequests(t *testing.T) *watched {
	m := newMember(t, false)
	x := newWorld(t).watch(desired(1, m), nil)
	u := x.user("net1", m)
	u.activate()
	type object = map[string]any
	endpoint := object{"js_module": "main.js", "js_function": "spin", "mode": "readonly", "forwarding_required": "never", "authn_policies": []string{}, "openapi": object{}}
	x.vote(x.client("net1"), client.Action{Name: "set_js_app", Args: object{"bundle": object{
		"metadata": object{"endpoints": object{"/spin": object{"get": endpoint}}},
		"modules":  []object{{"name": "main.js", "module": "export function spin() { for (;;); }"}},
	}}}, m)
	x.turn(func() {
		if _, err := u.do("GET", "/app/spin", ""); !errors.Is(err, errStatus) {
			t.Fatalf("got %v, want the error of the script's time limit", err)
		}
	}, "SynodRequestErrors", "SynodSlowRequests")
	return x
}

// watchLedger creates a ledger whose administrator is m.
func watchLedger(t *testing.T, m member) *watched {
	w := newWorld(t)
	withLedger := release.Release{Name: "ledger", Path: harness.Bin("synod-node"), Ledger: &release.Release{Path: harness.Bin("synod-ledger")}}
	_, err := w.releases.AddBinaries(withLedger, "")
	testkit.NoError(t, err)
	d := desired(1, m)
	d.Kind, d.AppSourceURI, d.Release = model.KindLedger, model.AppCustom, withLedger.Name
	d.Ledger.CertUsers = []model.CertUser{{Cert: m.CertPEM, Role: model.LedgerAdministrator}}
	return w.watch(d, nil)
}

// shipWithOldCertificate sends a batch with a certificate that has 25 days of its year left.
func shipWithOldCertificate(t *testing.T) *watched {
	m := member{Participant: testkit.Must(identity.NewMember("member", "", time.Now().AddDate(0, 0, -340)))}
	x := watchLedger(t, m)
	x.turn(func() { x.user("net1", m).must("POST", "/app/batches?format=text", "a line") }, "SynodCredentialEndsSoon")
	return x
}

// refuseBatch sends a batch of Vector's size to a managed ledger, and then a line that is not UTF-8.
func refuseBatch(t *testing.T) *watched {
	m := newMember(t, false)
	x := watchLedger(t, m)
	u := x.user("net1", m)
	const path = "/app/batches?format=text&packed=true"
	u.must("POST", path, strings.Repeat(strings.Repeat("x", 99)+"\n", 110_000))
	x.turn(func() {
		if _, err := u.do("POST", path, "Ren\xe9"); !errors.Is(err, errStatus) {
			t.Fatalf("got %v, want a refusal", err)
		}
	}, "SynodBatchesRefused")
	x.await(`ALERTS{alertname="SynodBatchesRefused"}`, "network", "bank", "net1")
	x.await(`synod_node_refused_batch_status == 400 and synod_node_refused_batches_total == 1`, "network", "bank", "net1")
	return x
}

func fillDisk(t *testing.T) *watched {
	const size = 64 << 20
	dir := t.TempDir()
	disk := filepath.Join(dir, "networks")
	testkit.NoError(t, os.Mkdir(disk, 0o700))
	err := syscall.Mount("tmpfs", disk, "tmpfs", 0, fmt.Sprintf("size=%d,mode=700", size))
	if errors.Is(err, os.ErrPermission) {
		t.Skipf("this scenario needs the right to mount a small file system: %v", err)
	}
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, syscall.Unmount(disk, syscall.MNT_DETACH)) })
	x := newWorldOn(t, dir).watch(desired(1, newMember(t, false)), nil)
	x.turn(func() {
		testkit.NoError(t, os.WriteFile(filepath.Join(disk, "net1", "ballast"), make([]byte, size*95/100), 0o600))
	}, "SynodDiskNearlyFull")
	x.await(`synod_network_condition_severity{type="DiskLow"} == 2`, "network", "net1")
	return x
}

// obstructUpkeep breaks what the server does by itself: log export, renewals and backups.
func obstructUpkeep(t *testing.T) *watched {
	var refuses atomic.Bool
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if refuses.Load() {
			w.WriteHeader(http.StatusBadRequest) // after 401, the lines would be kept
		}
	}))
	t.Cleanup(receiver.Close)
	dir := t.TempDir()
	exporter := &telemetry.Exporter{
		Endpoint: receiver.URL + "/v1/logs", State: filepath.Join(dir, "exported.json"), Log: slog.New(slog.DiscardHandler),
		Sources: func(context.Context) (map[string]map[int]string, error) {
			return map[string]map[int]string{"net1": {0: filepath.Join(dir, "networks", "net1", "logs", "0.log")}}, nil
		},
	}
	w := newWorldOn(t, dir, func(o *provision.Options) { o.LogExport = exporter.Failing })
	m := newMember(t, false)
	d := desired(1, m)
	d.CertificateDays, d.Backup = 1, model.BackupPolicy{Every: time.Hour}
	x := w.watch(d, exporter)
	x.inBackground(exporter.Run)
	u, c := x.user("net1", m), x.client("net1")
	x.turn(func() {
		refuses.Store(true)
		u.activate() // the node logs these requests
	}, "SynodLogExportFailing", "SynodLogLinesDropped")

	x.turn(func() {
		var policy attest.Policy
		testkit.NoError(t, c.Governance(t.Context(), "service/join-policy", &policy))
		for _, measurement := range policy.Virtual.Measurements {
			x.vote(c, client.Action{Name: "remove_virtual_measurement", Args: map[string]any{"measurement": measurement}}, m)
		}
		x.await(`synod_node_allowed_to_join == 0`, "network", "bank", "net1")
		// Without its data, the operator member cannot pass a renewal alone.
		var members struct{ Value []struct{ MemberID string } }
		testkit.NoError(t, c.Governance(t.Context(), "service/members", &members))
		for _, one := range members.Value {
			if one.MemberID != string(m.signer(t).ID()) {
				x.vote(c, client.Action{Name: "set_member_data", Args: map[string]any{"member_id": one.MemberID, "member_data": struct{}{}}}, m)
			}
		}
		store := filepath.Join(dir, "backups")
		testkit.NoError(t, os.Rename(store, store+".gone"))
		testkit.NoError(t, os.WriteFile(store, nil, 0o600))
		x.move(22 * time.Hour)
	}, "SynodNodeNotAllowed", "SynodCertificateEndsSoon", "SynodBackupOverdue")
	return x
}

// loseQuorum kills two of three nodes. The recovery then cannot read the disk of one of them.
func loseQuorum(t *testing.T) *watched {
	x := newWorld(t).watch(desired(3, newMember(t, false)), nil)
	outage := []string{"SynodNetworkUnavailable", "SynodQuorumAtRisk", "SynodNetworkDegraded"}
	healthy := []string{
		`synod_node_has_primary{network="net1"} == 1`, `synod_node_peer_connected{network="net1"} == 1`, `synod_network_nodes{health="Ok"} == 3`,
	}
	for _, figure := range healthy {
		x.await(figure, "network", "net1")
	}
	x.turn(func() { x.kill(2, syscall.SIGKILL) }, outage...)
	for _, figure := range healthy {
		x.await(`synod_network_info unless on (network) `+figure, "network", "net1")
	}
	x.turn(func() {
		ledger := x.driver.Files("net1", []int{x.nodes[0].Ordinal}).Ledgers[0]
		testkit.NoError(t, os.Rename(ledger, ledger+".gone"))
		testkit.NoError(t, os.WriteFile(ledger, nil, 0o600))
		x.succeed(x.operate("net1", model.KindRecover, struct{}{}), 2*time.Minute)
	}, "SynodDisksKept")
	x.turns(model.ConditionDisksKept, "True", model.ReasonNotRead)
	testkit.NoError(t, os.RemoveAll(filepath.Join(x.dir, "networks", "net1", "unread")))
	x.quiet(outage...)
	x.quiet("SynodDisksKept")
	return x
}

// stallPrimaries stops each primary until the other nodes have elected a new one.
func stallPrimaries(t *testing.T) *watched {
	x := newWorld(t).watch(desired(3, newMember(t, false)), nil)
	x.turn(func() {
		leader := x.leaderExcept(-1)
		x.eventually(3*time.Minute, "enough elections", func() bool {
			stalled := leader
			x.signal("net1", stalled, syscall.SIGSTOP)
			leader = x.leaderExcept(stalled.Ordinal)
			x.signal("net1", stalled, syscall.SIGCONT)
			x.await(`synod_node_primary{network="net1"} == 1`, "node", fmt.Sprint(leader.Ordinal))
			return len(x.query(`changes(synod_node_view{network="net1"}[10m]) > 5`, "node")) > 0
		}, func() any { return x.network("net1").Status })
	}, "SynodElections")
	return x
}

// leaderExcept waits until a node leads. It does not ask the node with this ordinal.
func (w *world) leaderExcept(ordinal int) (leader model.NodeStatus) {
	w.t.Helper()
	status := w.network("net1").Status
	clients := map[int]*client.Client{} // by index in status.Nodes
	for i, n := range status.Nodes {
		if n.Ordinal != ordinal {
			c, err := telemetry.Dial(n.Address, status.ServiceCertificate)
			testkit.NoError(w.t, err)
			defer c.Close()
			clients[i] = c
		}
	}
	w.eventually(time.Minute, "a primary", func() bool {
		for i, c := range clients {
			var state nodewire.Consensus
			if _, err := c.Get(w.t.Context(), "/node/consensus", &state); err == nil && state.Details.LeadershipState == "Leader" {
				leader = status.Nodes[i]
				return true
			}
		}
		return false
	}, func() any { return status.Nodes })
	return leader
}

// joinWhileOpening has a node of another driver join a network whose member has not activated yet.
func joinWhileOpening(t *testing.T) *watched {
	m := newMember(t, true)
	x := newWorld(t).watch(desired(1, m), nil)
	x.fire("SynodWaitingForMembers")
	x.turn(func() {
		own, err := x.driver.Nodes(t.Context(), "net1")
		testkit.NoError(t, err)
		theirs, err := process.New(process.Options{Dir: t.TempDir(), Parent: harness.Bin("synod")})
		testkit.NoError(t, err)
		t.Cleanup(func() { testkit.NoError(t, theirs.StopAll(context.WithoutCancel(t.Context()))) })
		release, _ := x.releases.Get("")
		_, err = theirs.Start(t.Context(), driver.NodeSpec{
			Network: "theirs", Release: release, Kind: driver.KindJoin, CertificateDays: 1,
			Join: driver.Join{Target: own[0].JoinAddress, ServiceCertificate: x.network("net1").Status.ServiceCertificate},
		})
		testkit.NoError(t, err)
	}, "SynodForeignNode")
	x.quiet("SynodRevocationListMissing") // virtual nodes need no list
	return x
}

// lackRevocationList runs a node on a simulated SEV-SNP machine, which reaches no server.
func lackRevocationList(t *testing.T) *watched {
	w, _ := onHardware(t)
	d := desired(1, newMember(t, false))
	d.Release = "a"
	x := w.watch(d, nil)
	x.fire("SynodRevocationListMissing")
	x.quiet("SynodWaitingForMembers") // this service is open
	return x
}
