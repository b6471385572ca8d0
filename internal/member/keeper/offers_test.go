package keeper

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/consortium/delegation"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/member/monitor"
	"synod/internal/member/seats"
)

// After a recovery, the first node commits alone while the others, trusted already, catch up.
func TestOffersOfNodesThatDidNotVoteProveNothing(t *testing.T) {
	const polled = `{"seen": {"voters": %s, "seats": [
		{"name": "a", "nodeId": "A", "nodeStatus": "Trusted"},
		{"name": "b", "nodeId": "B", "nodeStatus": "Trusted"},
		{"name": "c", "nodeId": "C", "nodeStatus": "Trusted"}]}}`
	for voters, want := range map[string]string{`["A"]`: "a", `["A", "B"]`: "", `["A", "B", "C"]`: ""} {
		wantAwaited(t, fmt.Sprintf(polled, voters), want)
	}
}

// The power fails just after a host has replaced its node, and one machine does not return.
func TestOneOfTwoVotersHasAllCommits(t *testing.T) {
	const polled = `{"seen": {"voters": %s, "seats": [
		{"name": "a", "nodeId": "A", "nodeStatus": "Trusted"},
		{"name": "b", "nodeId": "B"},
		{"name": "c", "nodeId": "C", "nodeStatus": "Trusted"}]}}`
	for voters, want := range map[string]string{`["A", "C"]`: "", `["A"]`: "a", `["A", "C", "without a seat"]`: "a"} {
		wantAwaited(t, fmt.Sprintf(polled, voters), want)
	}
}

// wantAwaited lets the seats b and c offer equal ledgers after a poll.
func wantAwaited(t *testing.T, polled, want string) {
	t.Helper()
	all := &offers{state: &monitor.State{}, Seen: map[string]seats.Ledger{"b": {}, "c": {}}}
	testkit.NoError(t, json.Unmarshal([]byte(polled), all.state))
	got := strings.Join(all.awaited(seats.Ledger{}), " ")
	if got != want {
		t.Errorf("with the voters %v, the keeper waits for %q, want %q", all.state.Baseline.Voters, got, want)
	}
}

// A backup can have all that the keeper has polled, and lack later commits that its host's own ledger has.
func TestKeeperNeitherCountsNorApprovesABackup(t *testing.T) {
	rows := recoveries.Table()
	story := rows[slices.IndexFunc(rows, func(r recoveries.Row) bool { return r.String() == "honest (virtual)" })].Story()
	o, cl := play(t, story)
	polled := round(t, o).Poll.State
	k := testkit.Must(Open(o))
	defer k.Close()
	a := testkit.Must(identity.NewMember("a", identity.Secp256r1, time.Now()))
	b := testkit.Must(identity.NewMember("b", identity.Secp256r1, time.Now()))
	const hosts = `{"seen": {"seats": [{"name": "a", "hostKey": %q}, {"name": "b", "hostKey": %q}]}}`
	testkit.NoError(t, json.Unmarshal(fmt.Appendf(nil, hosts, identity.ServiceKID(a.Key.Public()), identity.ServiceKID(b.Key.Public())), polled))
	signed := func(host *identity.Participant, vouch func(*x509.Certificate, string, string) ([]byte, error)) []byte {
		payload := testkit.Must(vouch(testkit.Must(x509.ParseCertificate(host.CertDER)), story.First.Key, story.Recovering.Key))
		return testkit.Must(cosetest.SignGov(host.Key, "any ID", cose.GovHeader{MsgType: cose.MsgSuccession, CreatedAt: 1}, payload))
	}
	for name, test := range map[string]struct {
		messages [][]byte
		counted  []string
	}{
		"a host's own ledger":            {[][]byte{signed(a, delegation.Vouch)}, []string{"a"}},
		"a backup":                       {[][]byte{signed(a, delegation.VouchForBackup)}, nil},
		"another host calls it a backup": {[][]byte{signed(a, delegation.VouchForBackup), signed(b, delegation.Vouch)}, []string{"b"}},
	} {
		testkit.NoError(t, o.forgetOffers())
		k.nodes = []*node{{client: cl, key: story.Recovering.Key, messages: test.messages}}
		passed, err := k.candidates(t.Context(), &Outcome{Poll: monitor.Outcome{State: polled}})
		testkit.NoError(t, err)
		counted := slices.Sorted(maps.Keys(testkit.Must(k.noteOffers(polled, passed)).Seen))
		if len(passed) != len(test.counted) || !slices.Equal(counted, test.counted) {
			t.Errorf("%s: %d candidates pass, and the seats %q count, want %q", name, len(passed), counted, test.counted)
		}
	}
}
