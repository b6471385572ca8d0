package qemu

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/image/launch"
	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/process"
)

// TestMain has this binary keep nodes and run machines, as the server's does.
func TestMain(m *testing.M) {
	switch {
	case len(os.Args) == 3 && os.Args[1] == process.ParentCommand:
		os.Exit(process.RunParent(os.Args[2]))
	case len(os.Args) == 3 && os.Args[1] == RunCommand:
		os.Exit(Run(os.Args[2]))
	}
	os.Exit(m.Run())
}

// obedient stands for QEMU with a guest that boots, and stops at the power button.
const obedient = `echo '{"file":"../escaped","content":"YQ=="}' >&4
echo '{"file":"node_cert.pem","content":"YQ=="}' >&4
while read -r command; do
	case $command in *system_powerdown*) echo '{"exit":0}' >&4; exit;; esac
done`

// rig is a driver whose QEMU is a script.
type rig struct {
	Driver
	t    *testing.T
	dir  string
	spec driver.NodeSpec
}

func newRig(t *testing.T) *rig {
	t.Helper()
	r, host := &rig{t: t, dir: t.TempDir()}, plainHost
	host.QEMU = filepath.Join(r.dir, "qemu")
	if err := vm.Probe(t.Context(), "/", host.QEMU).NoE2fsprogs; err != nil {
		t.Skip(err)
	}
	o := process.Options{Dir: filepath.Join(r.dir, "networks"), Parent: "/proc/self/exe"}
	s := choose(t, Config{DiskBytes: vm.DiskMin}, host, o)
	image, store := standInImage(t)
	first, err := s.Template.AddRelease(store, "first", "", image.Dir, "")
	testkit.NoError(t, err)
	r.spec = driver.NodeSpec{Network: "bank", Release: first, Kind: driver.KindJoin, CertificateDays: 7, Join: driver.Join{Target: vm.HostAddress + ":1"}}
	r.Driver, err = New(o, s)
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, r.StopAll(context.WithoutCancel(t.Context()))) })
	return r
}

// start starts a machine, and waits until it has booted or ended.
func (r *rig) start(script string) driver.Node {
	r.t.Helper()
	testkit.NoError(r.t, os.WriteFile(filepath.Join(r.dir, "qemu"), []byte("#!/bin/sh\n"+script+"\n"), 0o700)) //nolint:gosec // a program
	_, err := r.Start(r.t.Context(), r.spec)
	testkit.NoError(r.t, err)
	var last driver.Node
	testkit.Eventually(r.t, time.Minute, "the machine boots or ends", func() bool {
		all := r.nodes()
		last = all[len(all)-1]
		return last.Waiting == ""
	})
	return last
}

func (r *rig) nodes() []driver.Node {
	r.t.Helper()
	all, err := r.Nodes(r.t.Context(), "bank")
	testkit.NoError(r.t, err)
	return all
}

func (r *rig) file(ordinal, name string) string {
	return filepath.Join(r.dir, "networks", "bank", "nodes", ordinal, name)
}

// putLedger gives a stopped machine a disk with these ledger files.
func (r *rig) putLedger(ordinal string, names ...string) {
	r.t.Helper()
	written := filepath.Join(r.t.TempDir(), launch.LedgerDir)
	testkit.NoError(r.t, os.Mkdir(written, 0o700))
	for _, name := range names {
		testkit.NoError(r.t, os.WriteFile(filepath.Join(written, name), []byte(name), 0o600))
	}
	testkit.NoError(r.t, os.Remove(r.file(ordinal, diskFile)))
	testkit.NoError(r.t, vm.MakeDisk(r.t.Context(), r.file(ordinal, diskFile), filepath.Dir(written), vm.DiskMin))
}

func TestMachineBootsAndStopsAtThePowerButton(t *testing.T) {
	r := newRig(t)
	n := r.start(obedient)
	if !n.Alive || !n.Emulated || n.Platform != "Virtual" || !strings.HasPrefix(n.Address, "127.0.0.1:") || !strings.HasPrefix(n.JoinAddress, vm.HostAddress+":") {
		t.Errorf("got %+v, want a virtual node with addresses for the host and for guests", n)
	}
	testkit.NoError(t, r.UnpackStopped(t.Context(), "bank"))
	for _, name := range []string{"../escaped", unpackedFile} {
		if _, err := os.Stat(r.file("0", name)); err == nil {
			t.Errorf("the file %s exists", name)
		}
	}
	testkit.NoError(t, r.Stop(t.Context(), "bank", 0, true))
	if code, err := os.ReadFile(r.file("0", "end")); string(code) != "0\n" {
		t.Errorf("got the exit code %q (%v), want 0", code, err)
	}
}

func TestPeersAreTheNodesOfTheSameNetwork(t *testing.T) {
	r := newRig(t)
	r.start(obedient)
	first := &guest{home: filepath.Dir(r.file("0", machineFile))}
	r.start(obedient)
	later, err := readMachine(filepath.Dir(r.file("1", machineFile)))
	testkit.NoError(t, err)
	stranger := &guest{home: filepath.Join(r.dir, "networks", "shop", "nodes", "0")}
	for _, port := range []int{later.Ports.Nodes, later.Ports.Joins} {
		if !first.isPeer(port) || stranger.isPeer(port) {
			t.Errorf("port %d is open to its network: %t, and to another: %t", port, first.isPeer(port), stranger.isPeer(port))
		}
	}
	if first.isPeer(later.Ports.Main) {
		t.Error("a port that no node calls is open")
	}
}

func TestEndOfAMachineHasItsCause(t *testing.T) {
	r := newRig(t)
	for script, want := range map[string]string{
		`echo 'now [fatal] | no room' >&3; echo '{"exit":3}' >&4`: "exit code 3: no room",
		`printf '%s\n' '{"error":"no data\u001b disk"}' >&4`:      "exit code 1: no data  disk",
		`echo '{"exit":999}' >&4; echo garbage >&4`:               "exit code 1: the machine stopped before its node",
		`echo 'qemu: no such CPU' >&2; exit 1`:                    "exit code 1; its log ends with: qemu: no such CPU",
		`kill -KILL $$`:                                           "killed by SIGKILL",
	} {
		if n := r.start(script); n.Alive || !strings.HasPrefix(n.End(), want) {
			t.Errorf("got %q, want %q", n.End(), want)
		}
	}
}

func TestSpareGetsTheEarlierLedgerFilesOfAStoppedMachine(t *testing.T) {
	r := newRig(t)
	r.start("exit")
	r.putLedger("0", "ledger_1-9.committed", "ledger_10-19.committed", "ledger_20")

	r.spec.Join.History = &driver.History{Node: 0, Before: 10}
	spare := r.start("exit")
	testkit.NoError(t, r.UnpackStopped(t.Context(), "bank"))
	if got, _ := filepath.Glob(r.file("1", "ledger/*")); !spare.Spare || len(got) != 1 || filepath.Base(got[0]) != "ledger_1-9.committed" {
		t.Errorf("got %+v with %q, want a spare with the first file", spare, got)
	}
	r.spec.Join.History.Before = 5
	_, err := r.Start(t.Context(), r.spec)
	wantError(t, err, "no ledger file before transaction 5")
	if all := r.nodes(); len(all) != 2 || all[0].Lent != 2 {
		t.Errorf("got %+v, want two attempts with the first disk", all)
	}
}

func TestDamagedDiskIsKept(t *testing.T) {
	r := newRig(t)
	r.start("exit")
	testkit.NoError(t, os.Truncate(r.file("0", diskFile), 1000))
	if _, err := r.Furthest(t.Context(), "bank"); !errors.Is(err, driver.ErrNoLedger) {
		t.Errorf("got %v, want ErrNoLedger", err)
	}
	testkit.NoError(t, r.Stop(t.Context(), "bank", 0, false))
	if reason, _, err := r.KeptDisks(t.Context(), "bank", false); reason != model.ReasonNotRead {
		t.Errorf("got %q (%v), want %s", reason, err, model.ReasonNotRead)
	}
}

func TestRepairedDiskIsReadAgain(t *testing.T) {
	r := newRig(t)
	r.start("exit")
	testkit.NoError(t, os.Truncate(r.file("0", diskFile), 1000))
	_, err := r.Furthest(t.Context(), "bank")
	wantError(t, err, "node 0: the data disk is damaged: it has no ext4 file system")
	r.putLedger("0", "ledger_1")
	testkit.NoError(t, r.UnpackStopped(t.Context(), "bank"))
	_, err = os.Stat(r.file("0", "ledger/ledger_1"))
	testkit.NoError(t, err)
}

// The usual cause is a full disk of the host, which other networks need too.
func TestFailedUnpackingLeavesNoFiles(t *testing.T) {
	r := newRig(t)
	r.start("exit")
	testkit.NoError(t, os.WriteFile(filepath.Join(r.dir, "debugfs"), []byte("no program"), 0o700)) //nolint:gosec // it has to be found
	t.Setenv("PATH", r.dir)
	_, err := r.Furthest(t.Context(), "bank")
	wantError(t, err, "read the disk of node 0: debugfs")
	for _, name := range []string{stageDir, unpackedFile, "unread"} {
		if _, err := os.Stat(r.file("0", name)); err == nil {
			t.Errorf("the file %s exists", name)
		}
	}
}

func TestDiskInUseHoldsUpNoOther(t *testing.T) {
	r := newRig(t)
	r.start("exit")
	r.start("exit")
	l := &launcher{}
	l.unpacking.Store(r.file("0", ""), nil)
	_, err := l.Unpack(t.Context(), r.file("1", ""))
	testkit.NoError(t, err)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := l.Unpack(ended, r.file("0", "")); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want that the wait for the disk ends", err)
	}
}

func TestMachinesRefuseACurveThatTheirDocumentLacks(t *testing.T) {
	_, err := Driver{}.Start(t.Context(), driver.NodeSpec{Curve: model.CurveP256})
	var refused *model.Error
	if !errors.As(err, &refused) || refused.Target != model.TargetCurve {
		t.Errorf("got %v, want a refusal of the curve, which ends the operation", err)
	}
}
