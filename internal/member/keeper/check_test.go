package keeper

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/store/tables"
)

func TestAllKeepersPreferTheSameCandidate(t *testing.T) {
	one := func(key string, status tables.ServiceStatus, last synod.SeqNo) approved {
		return approved{&node{key: key, status: status}, nil, synod.TxID{View: 2, SeqNo: last}, false}
	}
	want := []approved{
		one("z", tables.ServiceOpen, 10), one("y", tables.ServiceRecovering, 12),
		one("a", tables.ServiceRecovering, 10), one("b", tables.ServiceWaitingForRecoveryShares, 10),
	}
	for i := range want {
		got := slices.Concat(want[i:], want[:i])
		slices.SortStableFunc(got, preference)
		if !slices.Equal(got, want) {
			t.Errorf("the addresses that begin with %s give another order", want[i].key)
		}
	}
}

func TestWaitBeginsAgainAfterAQuorumOrAClockThatWasSetBack(t *testing.T) {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	failed := monitor.Outcome{State: &monitor.State{}, Failure: errors.New("no proof")}
	failed.Proven, failed.Failing = start, start
	var c clock
	for _, step := range []struct {
		second         int
		quorum, waited bool
	}{{59, false, false}, {60, false, true}, {61, true, false}, {62, false, false}, {122, false, true}, {-500, false, false}, {-440, false, true}} {
		now := start.Add(time.Duration(step.second) * time.Second)
		c.note(now, failed, step.quorum)
		if c.hasWaited(now, time.Minute) != step.waited {
			t.Errorf("%+v: got the opposite", step)
		}
	}
}

func TestBootWithAClockThatIsAheadSkipsNoWait(t *testing.T) {
	failed := monitor.Outcome{State: &monitor.State{}, Failure: errors.New("no proof")}
	failed.Proven, failed.Failing = time.Now(), time.Now()
	boot := time.Now().Add(2 * time.Hour)
	var k Keeper
	k.RestartWait()
	k.clock.note(boot, failed, false)
	if k.clock.hasWaited(boot, time.Minute) || !k.clock.hasWaited(boot.Add(time.Minute), time.Minute) {
		t.Errorf("the wait begins at %v, want %v", k.clock.lost, boot)
	}
}

// dialFake returns a client for a node that, like those of 0.3.0, has roots but no keepers.
func dialFake(t *testing.T) *client.Client {
	t.Helper()
	l := fakeledger.New()
	server := httptest.NewUnstartedServer(l)
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{l.ID.Node}}
	server.StartTLS()
	t.Cleanup(server.Close)
	cl := testkit.Must(client.Dial(server.URL, client.WithServiceCertificate([]byte(l.ID.Cert))))
	t.Cleanup(cl.Close)
	return cl
}

func TestForkWithTheSameTransactionIDsGetsNoSignature(t *testing.T) {
	cl := dialFake(t)
	known := testkit.Must(state.NewestRoot(t.Context(), cl))
	testkit.NoError(t, checkHistory(t.Context(), cl, known))
	known.Root[0]++
	err := checkHistory(t.Context(), cl, known)
	if !errors.As(err, new(*refusal)) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestSetupRefusesANodeWithoutKeepers(t *testing.T) {
	cl := dialFake(t)
	_, err := Setup(t.Context(), Options{Dir: t.TempDir()}, Plan{Client: cl, Settings: Settings{URLs: []string{cl.URL()}}})
	if err == nil || !strings.Contains(err.Error(), "knows no keepers") {
		t.Errorf("got %v, want a refusal that names the cause", err)
	}
}

// A keeper that was off for a week may need several polls to read the votes. There is no recovery to approve then.
func TestOldProofCallsNobodyWhileTheServiceHasAQuorum(t *testing.T) {
	k := &Keeper{settings: &stored{Settings: Settings{MaxProofAge: DefaultMaxProofAge}}, nodes: []*node{{quorum: true}}}
	k.clock.proven = time.Now().AddDate(0, 0, -7)
	testkit.NoError(t, k.help(t.Context(), &Outcome{}))
	k.nodes = nil
	err := k.help(t.Context(), &Outcome{})
	if !errors.As(err, new(*refusal)) {
		t.Errorf("without a quorum: got %v, want a refusal", err)
	}
}

// The long limit is harmless only while the host can change the data anyway.
func TestLimitForVirtualNodesEndsWithAMoveToHardware(t *testing.T) {
	for name, tt := range map[string]struct {
		wasHardware, isHardware bool
		limit                   time.Duration
		isRefused               bool
	}{
		"still virtual":      {limit: VirtualMaxProofAge},
		"moved":              {isHardware: true, limit: VirtualMaxProofAge, isRefused: true},
		"moved, own limit":   {isHardware: true, limit: 72 * time.Hour},
		"chosen on hardware": {wasHardware: true, isHardware: true, limit: VirtualMaxProofAge},
	} {
		k := &Keeper{options: Options{Dir: t.TempDir()}, settings: &stored{Settings: Settings{MaxProofAge: tt.limit}, Hardware: tt.wasHardware}}
		k.clock.proven = time.Now().Add(-48 * time.Hour)
		out := &Outcome{Poll: monitor.Outcome{State: &monitor.State{}}}
		testkit.NoError(t, json.Unmarshal([]byte(`{"seen": {}}`), out.Poll.State))
		out.Poll.Baseline.Anchor.Hardware = tt.isHardware
		err := k.help(t.Context(), out)
		if errors.As(err, new(*refusal)) != tt.isRefused {
			t.Errorf("%s, after two days: got %v, want refused: %t", name, err, tt.isRefused)
		}
	}
}
