package process

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
	"synod/internal/node/memory"
)

func TestShare(t *testing.T) {
	for name, tt := range map[string]struct {
		machine       int64 // MiB, like earlier and want
		kind          driver.Kind
		voters        int
		earlier, want int64
	}{
		"room for a second network":    {16384, driver.KindStart, 3, 0, 2048},
		"nine voters":                  {20480, driver.KindStart, 9, 0, 2048},
		"a small machine":              {3072, driver.KindStart, 3, 0, 512},
		"room only for a replacement":  {1024, driver.KindStart, 3, 0, 256},
		"less than a node needs":       {256, driver.KindStart, 3, 0, 128},
		"a replacement":                {16384, driver.KindJoin, 3, 2048, 2048},
		"a restart with less memory":   {8192, driver.KindRecover, 3, 2048, 2048},
		"a restart with more":          {32768, driver.KindRecover, 3, 2048, 4096},
		"a restore":                    {16384, driver.KindRecover, 3, 0, 4096},
		"the only node of release 0.4": {16384, driver.KindJoin, 1, 0, 8192},
	} {
		got := share(tt.machine<<20, driver.NodeSpec{Kind: tt.kind, Voters: tt.voters}, tt.earlier<<20) >> 20
		if got != tt.want {
			t.Errorf("%s: got %d MiB, want %d", name, got, tt.want)
		}
	}
}

func TestNodesKeepTheirMemoryAndAreCounted(t *testing.T) {
	t.Parallel()
	d := newTestDriver(t, t.TempDir())
	machine := memory.Machine()
	s := spec(t, "echo GOMEMLIMIT=$GOMEMLIMIT > limit\n"+standIn)
	for _, configured := range []int64{machine, 0} { // the second node gets what the first had
		d.o.Limits.MemoryBytes = configured
		testkit.NoError(t, d.o.Limits.check(false))
		n := start(t, d, s)
		await(t, d, n.Ordinal, listens)
		got := strings.TrimSpace(string(testkit.Must(os.ReadFile(filepath.Join(d.home("net-1", n.Ordinal), "limit")))))
		if want := memory.Variable(machine); got != want {
			t.Errorf("node %d: got %s, want %s", n.Ordinal, got, want)
		}
	}
	await(t, d, start(t, d, spec(t, "exit 1")).Ordinal, func(n driver.Node) bool { return !n.Alive })
	got := testkit.Must(d.Memory(t.Context()))
	if got.Machine != machine || got.Given != 2*machine || got.Resident <= 0 || got.Resident > 100<<20 {
		t.Errorf("got %+v, want two small processes that may each use the machine's %d bytes", got, machine)
	}
}
