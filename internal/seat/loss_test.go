package seat

import (
	"errors"
	"io/fs"
	"log/slog"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
)

// One party has kept the restored node from the other hosts, and the service has gone on. The host's trust file is
// either older than the backup, or was renewed since.
func TestAHostFollowsNoRestoreThatWasWithheld(t *testing.T) {
	for _, isRenewed := range []bool{false, true} {
		for after, want := range map[time.Duration]error{consentLasts - time.Second: nil, consentLasts + time.Second: errLossNotApproved} {
			own := fakeledger.New()
			file := own.Consortium()
			restored := own.Recovered().SignedBy(own.Members...)
			own.Grow(3)
			if isRenewed {
				file = own.Consortium()
			}
			h := hostOf(t, own.ID)
			h.trust = &evidence.Policy{Consortium: file}
			h.state.Commit = seenCommit{own.Newest().TxID.SeqNo, time.Unix(signedAt, 0).Add(after)}
			err := h.checkSucceeds(t.Context(), serve(t, restored.ID, restored.ServeHTTP))
			if !errors.Is(err, want) {
				t.Errorf("renewed %t, with a commit from %s after the signatures: got %v, want %v", isRenewed, after, err, want)
			}
		}
	}
}

// The members of fakeledger have signed in 1970, so a commit that the host sees now is far too late for them.
func TestOnlyCommitsOfItsOwnNodeKeepAHostFromARecovery(t *testing.T) {
	for name, c := range map[string]struct {
		isOwn     bool
		lost      int
		wantStays bool
	}{
		"its own node has gone on":     {isOwn: true, lost: 3, wantStays: true},
		"the recovery has all commits": {isOwn: true},
		"another host claims to go on": {lost: 3},
	} {
		own := fakeledger.New()
		h := hostOf(t, own.ID)
		h.state.Version = stateVersion
		var log strings.Builder
		h.Log = slog.New(slog.NewTextHandler(&log, nil))
		testkit.NoError(t, h.saveTrust(testkit.Must(ParseTrustFile(own.TrustFile()))))
		recovered := own.Recovered().SignedBy(own.Members...)
		own.Grow(c.lost)
		h.OwnURL = serve(t, own.ID, openAs(t, own, own.ID.Cert)).URL()
		h.Peers = []string{h.OwnURL}
		if c.isOwn {
			h.node = &node{Process: idle{}, voted: true}
		}
		h.survey(t.Context()).close()
		testkit.NoError(t, h.save())

		restarted := &host{Config: h.Config}
		restarted.TrustFile = func() ([]byte, error) { return nil, fs.ErrNotExist }
		testkit.NoError(t, restarted.load())
		restarted.Peers = []string{serve(t, recovered.ID, openAs(t, recovered, recovered.ID.Cert)).URL()}
		for range 2 {
			found := restarted.survey(t.Context())
			restarted.warnOfUnapproved(t.Context(), found)
			restarted.say(t.Context(), slog.LevelInfo, "the round has ended")
			found.close()
			if (found.serving == nil) != c.wantStays {
				t.Errorf("%s: got %+v, want that the host stays: %t", name, found, c.wantStays)
			}
		}
		if (strings.Count(log.String(), "does not join the recovery") == 1) != c.wantStays {
			t.Errorf("%s: got the log %q, want one warning: %t", name, log.String(), c.wantStays)
		}
	}
}

func TestAHostComparesNoCommitsOfDifferentKeys(t *testing.T) {
	h := hostOf(t, fakeledger.NewIdentity(nil))
	h.state.Commit.note(synod.TxID{View: 2, SeqNo: 100})
	h.follow(&peer{key: "restored"})
	h.state.Commit.note(synod.TxID{View: 4, SeqNo: 50})
	if h.state.Commit.SeqNo != 50 {
		t.Errorf("got %d, want the commit 50 of the restored service", h.state.Commit.SeqNo)
	}
}

// Until the host has renewed its trust file, a restore of the earlier key still follows from that file.
func TestAWithheldRestoreDoesNotCountAgainAfterARecovery(t *testing.T) {
	own := fakeledger.New()
	h := hostOf(t, own.ID)
	h.trust = &evidence.Policy{Consortium: own.Consortium()}
	withheld := own.Recovered().SignedBy(own.Members...)
	h.state.Commit.note(own.Grow(3).Newest().TxID)
	recovered := own.Recovered().SignedBy(own.Members...)
	service := serve(t, recovered.ID, recovered.ServeHTTP)
	testkit.NoError(t, h.checkSucceeds(t.Context(), service))
	h.follow(service)
	h.state.Commit.note(h.trust.Consortium.Floor.TxID)
	err := h.checkSucceeds(t.Context(), serve(t, withheld.ID, withheld.ServeHTTP))
	if !errors.Is(err, errLossNotApproved) {
		t.Errorf("got %v, want that the host keeps the commits which the recovery has kept", err)
	}
}

func TestOnlyATrustFileOfAnotherKeyMakesAHostForgetItsCommit(t *testing.T) {
	own := fakeledger.New()
	restored := own.Recovered().SignedBy(own.Members...)
	for _, given := range []*fakeledger.Ledger{own.Copy(), restored} {
		h := hostOf(t, own.ID)
		h.state.Commit.note(own.Grow(3).Newest().TxID)
		h.TrustFile = func() ([]byte, error) { return given.TrustFile(), nil }
		testkit.NoError(t, h.adoptTrustFile())
		hasForgotten, want := h.state.Commit.SeqNo == 0, given == restored
		if hasForgotten != want {
			t.Errorf("got the commit %d, want that the host forgets it: %t", h.state.Commit.SeqNo, want)
		}
	}
}
