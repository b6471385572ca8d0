//go:build e2e

package managed

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/release"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/logfmt"
)

const (
	guestCommand  = "simulated-guest" // has this process be a node on a simulated SEV-SNP machine
	simulatedRoot = "simulated.pem"   // in a control plane's directory: its nodes run on such machines
)

// build is what a release measures, and its container's policy.
func build(name string) (measurement [48]byte, policy string) {
	copy(measurement[:], strings.Repeat(name, 48))
	return measurement, "package policy\n\nimage := \"" + name + "\"\n"
}

// runGuest is the life of a node with the arguments ROOT BUILD and those of synod-node.
func runGuest(args []string) int {
	flags := flag.NewFlagSet(guestCommand, flag.ExitOnError)
	file, _ := flags.String("config", "", ""), flags.String("log-level", "", "")
	_ = flags.Parse(args[2:])
	if err := runGuestOn(args[0], args[1], *file); err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

func runGuestOn(rootFile, name, file string) error {
	text, err := os.ReadFile(rootFile)
	if err != nil {
		return err
	}
	root, err := simulated.ParseRoot(text)
	if err != nil {
		return err
	}
	chip, err := root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 24, 219}, ID: [64]byte{byte(os.Getpid()), byte(os.Getpid() >> 8)}}) //nolint:gosec // a test's numbers are small
	if err != nil {
		return err
	}
	measurement, policy := build(name)
	guest, err := fakesnp.New(root, chip, simulated.Guest{Measurement: measurement}, policy, "guest")
	if err != nil {
		return err
	}
	cfg, err := config.Load(file, 0)
	if err != nil {
		return err
	}
	cfg.Ledger.SetFetching(os.Getenv(config.FetchVariable) == "true") // as serve.Run does
	n, err := node.Start(node.Options{Config: cfg, Logger: slog.New(logfmt.New(os.Stdout, logfmt.Options{})), Version: name, Machine: guest.Machine()})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return n.Run(ctx)
}

// onHardware makes a world with simulated machines, and the releases a and b. It returns their host data.
func onHardware(t *testing.T) (*world, map[string]string) {
	t.Helper()
	dir := t.TempDir()
	root, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	rootFile := filepath.Join(dir, simulatedRoot)
	if err := os.WriteFile(rootFile, root.PEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	w := newWorldOn(t, dir)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	hostData := map[string]string{}
	for _, name := range []string{"a", "b"} {
		measurement, policy := build(name)
		digest := sha256.Sum256([]byte(policy))
		hostData[name] = hex.EncodeToString(digest[:])
		allow := release.Code{
			release.SNPHostData: {hostData[name]}, release.SNPMeasurement: {hex.EncodeToString(measurement[:])}, release.SNPMinimumTCB: {"00a00f11 db18000000000004"},
		}
		if _, err := w.releases.AddBinaries(release.Release{Name: name, Path: self, Args: []string{guestCommand, rootFile, name}, Allow: allow}, ""); err != nil {
			t.Fatal(err)
		}
	}
	return w, hostData
}

// TestOperatorsShareOnHardware kills a network whose only share the operator member holds: the server checks
// the founding statement against the release's policy, and the network comes back.
func TestOperatorsShareOnHardware(t *testing.T) {
	t.Parallel()
	w, _ := onHardware(t)
	d := desired(1, newMember(t, false))
	d.Release = "a"
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), 2*time.Minute)
	w.signal("net1", w.whole("net1", 1, 10*time.Second)[0], syscall.SIGKILL)
	w.eventually(time.Minute, "open with another identity", func() bool {
		status := w.network("net1").Status
		return len(status.PreviousIdentities) == 1 && status.ServiceStatus == "Open"
	}, func() any { return w.network("net1").Status })
}

// TestUpgradeOnHardware upgrades a network whose nodes prove their code: members allow the new code
// and its firmware with one vote, and only that may join afterwards.
func TestUpgradeOnHardware(t *testing.T) {
	t.Parallel()
	w, hostData := onHardware(t)
	members := []member{newMember(t, true), newMember(t, true), newMember(t, true)}
	d := desired(3, members...)
	d.Release = "a"
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), 2*time.Minute)
	for _, m := range members {
		w.user("net1", m).activate()
	}
	w.eventually(30*time.Second, "open", func() bool { return w.network("net1").Status.ServiceStatus == "Open" }, func() any { return w.network("net1").Status })
	l := w.user("net1", members[0]).load("alice")

	op := w.change("net1", model.KindUpgrade, func(d *model.Desired) { d.Release = "b" })
	w.eventually(30*time.Second, "it waits for members", func() bool {
		return condition(w.network("net1"), model.ConditionWaitingForMembers) == "True"
	}, func() any { return w.network("net1").Status })
	if text := w.passOpen("net1", members[0], members[1]); !strings.Contains(text, hostData["b"]) || !strings.Contains(text, "db18000000000004") {
		t.Errorf("members voted on %s", text)
	}
	w.succeed(op, 2*time.Minute)
	for _, n := range w.whole("net1", 3, 10*time.Second) {
		if n.Release != "b" {
			t.Errorf("node %d runs %s", n.Ordinal, n.Release)
		}
	}
	n := w.network("net1").Status
	c, err := client.Dial(n.AppURI, client.WithServiceCertificate([]byte(n.ServiceCertificate)))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var policy attest.Policy
	if err := c.Governance(t.Context(), "service/join-policy", &policy); err != nil {
		t.Fatal(err)
	}
	if _, ok := policy.SNP.HostData[hostData["b"]]; !ok || len(policy.SNP.HostData) != 1 || len(policy.SNP.Measurements) != 1 || len(policy.Virtual.HostData) != 0 || len(policy.SNP.TCBVersions) != 1 {
		t.Errorf("join policy: %+v", policy)
	}
	l.end()
}
