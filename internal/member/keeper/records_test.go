package keeper

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

// saveOfMember writes a file of the member's state.
func saveOfMember(t *testing.T, k *Keeper, dir, key string, content map[string]any) {
	t.Helper()
	content["version"] = 1
	testkit.NoError(t, os.MkdirAll(k.options.MemberState.Path(dir), 0o700))
	testkit.NoError(t, os.WriteFile(k.options.MemberState.Path(dir, key+".json"), testkit.Must(json.Marshal(content)), 0o600))
}

// The host has hidden three recoveries from the keeper, and its member has followed them.
func TestKeeperSeesAllLaterKeysOfItsMember(t *testing.T) {
	l := fakeledger.New()
	k := &Keeper{
		options: Options{Dir: t.TempDir(), MemberState: state.In(t.TempDir())},
		trust:   testkit.Must(evidence.ParsePolicy(l.TrustFile())),
	}
	k.settings = &stored{member: testkit.Must(identity.ParseCertPEM([]byte(recoveries.Member.CertPEM)))}
	saveOfMember(t, k, "records", k.memberKey(), map[string]any{})
	saveOfMember(t, k, "seen", l.ID.Fingerprint(), map[string]any{"replaced_by": strings.Repeat("1", 64)})
	later := []founding.Anchor{
		{ServiceKey: strings.Repeat("1", 64), Committed: synod.TxID{View: 4, SeqNo: 100}},
		{ServiceKey: strings.Repeat("2", 64), Committed: synod.TxID{View: 6, SeqNo: 200}},
		{ServiceKey: strings.Repeat("3", 64), Committed: synod.TxID{View: 8, SeqNo: 300}},
	}
	next := ""
	for _, anchor := range slices.Backward(later) {
		saveOfMember(t, k, "seen", anchor.ServiceKey, map[string]any{"newest": anchor, "replaced_by": next})
		next = anchor.ServiceKey
	}
	polled := &monitor.State{Verified: &client.State{ServiceCertificate: l.ID.Cert, Root: l.Newest()}}
	testkit.NoError(t, json.Unmarshal([]byte(`{"seen":{}}`), polled))
	polled.Baseline.Anchor.ServiceKey = l.ID.Fingerprint()

	seen := testkit.Must(k.seen(polled, ""))
	for _, want := range later {
		if !slices.ContainsFunc(seen, func(a *founding.Anchor) bool { return a.ServiceKey == want.ServiceKey && a.Committed == want.Committed }) {
			t.Errorf("the result lacks the key %.8s at %s", want.ServiceKey, want.Committed)
		}
	}
}

// The host delays the member's proposal, lets the keeper poll meanwhile, and then cuts the keeper off.
func TestKeeperKnowsABanThatWasProposedJustAfterItsPoll(t *testing.T) {
	key := strings.Repeat("1", 64)
	k := &Keeper{options: Options{Dir: t.TempDir(), MemberState: state.In(t.TempDir())}}
	k.settings = &stored{member: testkit.Must(identity.ParseCertPEM([]byte(recoveries.Member.CertPEM)))}
	ban := recovery.VoteFor(recoveries.ProposalID, []byte(recoveries.BanProposal), nil)
	ban.After = synod.TxID{View: 2, SeqNo: 10} // the command has saved this at its start
	saveOfMember(t, k, "records", k.memberKey(), map[string]any{})
	saveOfMember(t, k, "seen", key, map[string]any{"votes": []*recovery.Vote{ban}})
	polled := &monitor.State{}
	testkit.NoError(t, json.Unmarshal([]byte(`{"seen":{}}`), polled))
	polled.Baseline.Anchor = founding.Anchor{ServiceKey: key, Committed: synod.TxID{View: 2, SeqNo: 12}, Hardware: true}

	bans := testkit.Must(k.lastPoll(polled)).Baseline.InForce()
	if len(bans) != 1 {
		t.Errorf("got %v, want the member's ban", bans)
	}
}
