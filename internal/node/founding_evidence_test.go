package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
)

// changingHost gives a node its first report from one guest, and all later ones from another.
type changingHost struct {
	tee.TSM
	first, later *fakesnp.Guest
	data         atomic.Pointer[[64]byte]
	asked        atomic.Bool
}

func (h *changingHost) Write(name string, data []byte) error {
	if strings.HasSuffix(name, "/inblob") {
		h.data.Store(new([64]byte(data)))
	}
	return h.TSM.Write(name, data)
}

func (h *changingHost) Read(name string) ([]byte, error) {
	if !strings.HasSuffix(name, "/outblob") {
		return h.TSM.Read(name)
	}
	g := h.first
	if h.asked.Swap(true) {
		g = h.later
	}
	if err := g.WriteFiles(); err != nil {
		return nil, err
	}
	return g.Report(*h.data.Load())
}

// recoveryOnChangingHost prepares the recovery of a stopped service. The node's first report is of a changed chip.
func recoveryOnChangingHost(t *testing.T, old *service, change func(*simulated.Model)) *service {
	t.Helper()
	later := allowedGuest(t)
	first, model := *later, later.Chip.Model
	change(&model)
	var err error
	first.Chip, err = snpRoot().NewChip(model)
	testkit.NoError(t, err)
	s := &service{t: t, app: old.app, dir: t.TempDir(), members: old.members, machine: later.Machine()}
	s.machine.TSM = &changingHost{TSM: s.machine.TSM, first: &first, later: later}
	testkit.NoError(t, os.CopyFS(s.path("ledger"), os.DirFS(old.path("ledger"))))
	testkit.NoError(t, os.WriteFile(filepath.Join(s.dir, "previous.pem"), []byte(old.ServiceCertificate()), 0o600))
	return s
}

// Members check the statement's report, but twins are compared with the node's first one. The host can
// lower the reported TCB for the first alone, and then get the share key on firmware that it has broken.
func TestStatementShowsTheMachineOfTheNodesOwnEvidence(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	old.allCommitted()
	testkit.NoError(t, old.stop())
	for want, change := range map[string]func(*simulated.Model){
		"TCB":                       func(m *simulated.Model) { m.TCB[6] = 2 },
		"flag alias_check_complete": func(m *simulated.Model) { m.PlatformInfo ^= 1 << 5 },
		"CPUID":                     func(m *simulated.Model) { m.CPUStepping++ },
		"chip":                      func(m *simulated.Model) { m.ID[0]++ },
	} {
		err := recoveryOnChangingHost(t, old, change).tryRecover()
		if want = "the " + want + " has changed"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
