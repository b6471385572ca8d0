package keeper

import (
	"strings"
	"testing"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/records"
	"synod/internal/member/state"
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

// play returns the round in which the keeper meets the recovering node. The keeper polls what its member signs.
// The other visits are those of the member alone, on the same machine.
func play(t *testing.T, story *recoveries.Story) Outcome {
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
	address.Show(t, story.Recovering)
	return round(t, o)
}

func TestTableOfRecoveries(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, story := range recoveries.Stories(t, recoveries.Keeper) {
		t.Run(story.String(), func(t *testing.T) {
			out := play(t, story)
			first, _, _ := strings.Cut(story.Stops(), " ") // a report has room for one reason
			recoveries.CheckKinds(t, out.Reason, first)
			sent := story.Recovering.TakeShare()
			if sent != (story.Stops() == "") {
				t.Errorf("the share was sent: %t. The keeper is %s: %s: %q", sent, out.State, out.Reason, out.Poll.Warnings)
			}
		})
	}
}
