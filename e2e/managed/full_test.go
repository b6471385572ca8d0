//go:build e2e

package managed

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/process"
	"synod/internal/node/memory"
)

// fillMemory is a scenario of TestRealFaultsFireEachAlert. The full network is backed up and restored.
// Then it moves to larger nodes: one by healing, and two on request.
func fillMemory(t *testing.T) *watched {
	dir, m := t.TempDir(), newMember(t, false)
	limits := process.Limits{MemoryBytes: memory.TotalMin}
	w := newWorldOn(t, dir, func(o *provision.Options) {
		o.Driver = testkit.Must(process.New(process.Options{Dir: filepath.Join(dir, "networks"), Parent: harness.Bin("synod"), Limits: limits}))
	})
	x := w.watch(desired(3, m), nil)
	u := x.user("net1", m)
	u.activate()
	type object = map[string]any
	endpoint := object{"js_module": "main.js", "js_function": "add", "mode": "readwrite", "forwarding_required": "always", "authn_policies": []string{}, "openapi": object{}}
	x.vote(x.client("net1"), client.Action{Name: "set_js_app", Args: object{"bundle": object{
		"metadata": object{"endpoints": object{"/add": object{"post": endpoint}}},
		"modules":  []object{{"name": "main.js", "module": "export function add(r) { ccf.kv.rows.set(ccf.strToBuf(r.query), new ArrayBuffer(1 << 19)); return {}; }"}},
	}}}, m)
	rows := 0
	add := func() error {
		rows++
		_, err := u.do("POST", fmt.Sprint("/app/add?", rows), "")
		return err
	}
	x.turn(func() {
		err := add()
		for err == nil && rows < memory.TotalMin>>19 {
			err = add()
		}
		if err == nil || !strings.Contains(err.Error(), synod.CodeStoreFull) {
			t.Fatalf("got %v after %d rows, want %s", err, rows, synod.CodeStoreFull)
		}
	}, "SynodMemoryNearlyFull", "SynodStoreFull")
	reports := func(name, condition string) {
		t.Helper()
		x.eventually(time.Minute, name+" reports "+condition, func() bool {
			return x.network(name).Condition(condition).Status == "True"
		}, func() any { return x.network(name).Status.Conditions })
	}

	x.succeed(x.restore("copy", x.backup("net1").Share, desired(1, m)), 2*time.Minute)
	reports("copy", model.ConditionMemoryLow)

	x.api.Close() // its store closes with the server
	x.stop()
	limits.MemoryBytes *= 2
	x.start()
	lost := backups(x.nodes)[0]
	x.signal("net1", lost, syscall.SIGKILL)
	x.eventually(2*time.Minute, "the lost node is removed", func() bool {
		return !slices.ContainsFunc(x.network("net1").Status.Nodes, func(n model.NodeStatus) bool { return n.Ordinal == lost.Ordinal })
	}, func() any { return x.network("net1").Status })
	for _, n := range x.whole("net1", 3, 2*time.Minute) {
		if n.Ordinal < len(x.nodes) {
			reports("net1", model.ConditionMemoryLow) // one small voter is enough
			x.succeed(x.operate("net1", model.KindReplace, model.ReplaceInput{Ordinal: n.Ordinal}), 2*time.Minute)
		}
	}
	x.eventually(time.Minute, "the network has room", func() bool {
		n := x.network("net1")
		return n.Condition(model.ConditionStoreFull).Type == "" && n.Condition(model.ConditionMemoryLow).Type == ""
	}, func() any { return x.network("net1").Status.Conditions })
	// A write in each round of the wait above would fill the larger nodes too, within seconds.
	x.eventually(time.Minute, "a write succeeds", func() bool { return add() == nil }, func() any { return x.network("net1").Status })
	return x
}
