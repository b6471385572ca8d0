package keeper

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

// The host has hidden three recoveries from the keeper, and its member has followed them.
func TestKeeperSeesAllLaterKeysOfItsMember(t *testing.T) {
	l := fakeledger.New()
	k := &Keeper{
		options: Options{Dir: t.TempDir(), MemberState: state.In(t.TempDir())},
		trust:   testkit.Must(evidence.ParsePolicy(l.TrustFile())),
	}
	k.settings = &stored{member: testkit.Must(identity.ParseCertPEM([]byte(recoveries.Member.CertPEM)))}
	save := func(dir, key string, content map[string]any) {
		content["version"] = 1
		testkit.NoError(t, os.MkdirAll(k.options.MemberState.Path(dir), 0o700))
		testkit.NoError(t, os.WriteFile(k.options.MemberState.Path(dir, key+".json"), testkit.Must(json.Marshal(content)), 0o600))
	}
	save("records", k.memberKey(), map[string]any{})
	save("seen", l.ID.Fingerprint(), map[string]any{"replaced_by": strings.Repeat("1", 64)})
	later := []founding.Anchor{
		{ServiceKey: strings.Repeat("1", 64), Committed: synod.TxID{View: 4, SeqNo: 100}},
		{ServiceKey: strings.Repeat("2", 64), Committed: synod.TxID{View: 6, SeqNo: 200}},
		{ServiceKey: strings.Repeat("3", 64), Committed: synod.TxID{View: 8, SeqNo: 300}},
	}
	next := ""
	for _, anchor := range slices.Backward(later) {
		save("seen", anchor.ServiceKey, map[string]any{"newest": anchor, "replaced_by": next})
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
