package keeper

import (
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/store/founding"
)

// round starts the keeper anew, so that it knows only what it has saved.
func round(t *testing.T, o Options) Outcome {
	t.Helper()
	k, err := Open(o)
	testkit.NoError(t, err)
	defer k.Close()
	out, err := k.Round(t.Context())
	testkit.NoError(t, err)
	return out
}

// play takes a keeper up to the loss, and returns a client of the recovering node. The keeper polls what its member signs.
// The other visits are those of the member alone, on the same machine.
func play(t *testing.T, story *recoveries.Story) (Options, *client.Client) {
	t.Helper()
	ctx := t.Context()
	address := recoveries.Listen(t)
	cl := address.Show(t, story.First)
	o := Options{Dir: t.TempDir(), MemberState: state.In(t.TempDir()), Roots: recoveries.Roots()}
	signer := client.NewMember(cl, testkit.Must(client.NewKeySigner([]byte(recoveries.Member.CertPEM), []byte(recoveries.Member.KeyPEM))))
	testkit.Must(records.For(o.MemberState, cl, signer).Begin(ctx, nil))
	testkit.NoError(t, o.MemberState.Refresh(ctx, cl))
	encryptionKey, _ := recoveries.EncryptionKey()
	settings := Settings{URLs: []string{cl.URL()}, Hosts: []string{story.HostCertificate}}
	installed, err := Setup(ctx, o, Plan{Client: cl, Member: signer, EncryptionKey: encryptionKey, Policy: story.Policy, Settings: settings})
	testkit.NoError(t, err)
	for _, visit := range story.Visits {
		cl = address.Show(t, visit.Node)
		if !visit.Acts {
			testkit.NoError(t, o.MemberState.Follow(ctx, cl, installed.Trust))
			continue
		}
		out := round(t, o)
		if out.State != delegation.Ready {
			t.Fatalf("before the loss, the keeper is %s: %s: %v", out.State, out.Reason, out.Poll.Failure)
		}
	}
	return o, address.Show(t, story.Recovering)
}

// A member may have signed a recovery that was lost before a majority had. No succession then says that it was replaced.
func TestFloorFromBeforeTheAnchorIsNoFork(t *testing.T) {
	rows := recoveries.Table()
	twice := slices.IndexFunc(rows, func(r recoveries.Row) bool { return r.String() == "honest, twice (virtual)" })
	story := rows[twice].Story()
	o, cl := play(t, story)
	last := testkit.Must(founding.Parse(testkit.Must(state.FetchFoundings(t.Context(), cl)).Current.Statement))
	polled := round(t, o).Poll.State
	polled.Baseline.Anchor = founding.Anchor{ServiceKey: last.Previous.ServiceKey, Committed: last.Previous.Last, Tables: last.Tables}
	k := testkit.Must(Open(o))
	defer k.Close()
	n := &node{client: cl, key: story.Recovering.Key}
	testkit.NoError(t, n.readMessages(t.Context()))
	_, err := k.check(t.Context(), n, polled)
	testkit.NoError(t, err)
}

func TestTableOfRecoveries(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, story := range recoveries.Stories(t, recoveries.Keeper) {
		t.Run(story.String(), func(t *testing.T) {
			o, _ := play(t, story)
			out := round(t, o)
			first, _, _ := strings.Cut(story.Stops(), " ") // a report has room for one reason
			recoveries.CheckKinds(t, out.Reason, first)
			sent := story.Recovering.TakeShare()
			if sent != (story.Stops() == "") {
				t.Errorf("the share was sent: %t. The keeper is %s: %s: %q", sent, out.State, out.Reason, out.Poll.Warnings)
			}
		})
	}
}

func TestKeeperSendsOnlyAShareOfItsService(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, story := range recoveries.ShareStories() {
		t.Run(story.String(), func(t *testing.T) {
			o, _ := play(t, story.Story)
			out := round(t, o)
			sent := story.Recovering.TakeShare()
			if sent != story.IsOwn || strings.Contains(out.Reason, "the share is not of the service") == story.IsOwn {
				t.Errorf("the share was sent: %t. The keeper is %s: %s", sent, out.State, out.Reason)
			}
		})
	}
}
