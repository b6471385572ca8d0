package monitor

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

// Keeper makes a monitor a part of a keeper. Alerts stop a keeper, so its monitor raises none for what the
// member or a majority has voted for, for routine, or for what an outage brings with it.
type Keeper struct {
	Member   *x509.Certificate
	Hardware bool // the service ran on hardware at the set-up
	// Nodes replaces Config.URLs for one poll. A client waits for a recovery to end, but a keeper must act in it.
	Nodes func(ctx context.Context, state *State) ([]string, error)
	// CheckRecovery says why the code that has made a new key is not allowed by the state's last complete poll.
	CheckRecovery func(state *State, offer *recovery.Offer) error
	Now           func() time.Time
}

// withAnyGracePeriod returns a keeper's trust file for a connection. That file only names the service, so
// that no vote outdates it. Firmware on Intel TDX is judged like code: by CheckRecovery, and by the
// alert for a join policy that no vote explains.
func withAnyGracePeriod(file evidence.Policy) ([]byte, error) {
	file.TDXGracePeriod = &evidence.GracePeriod{TCBDate: "0001-01-01", Until: "9999-12-31"}
	return file.Encode()
}

// judgeRecovery raises an alert if members have signed a recovery with code that the keeper does not allow.
func (s *service) judgeRecovery(ctx context.Context, cl *client.Client, known *State, now *observation) error {
	if s.Keeper == nil {
		return nil
	}
	was, key := known.Baseline.Anchor.ServiceKey, now.Anchor.ServiceKey
	var answer founding.Answer
	if key != was {
		var err error
		answer, err = state.FetchFoundingsAfter(ctx, cl, was)
		if err != nil {
			return err
		}
	}
	offer := recovery.NewOffer(key, &answer, nil)
	if key != was {
		err := s.Keeper.CheckRecovery(known, offer)
		if err != nil {
			known.raise(kindCode, key, "members have signed the recovery %s, which your keeper would have refused: %s. %s", key, err, askMembers)
		}
	}
	if now.votes == nil {
		return nil
	}
	// Whoever has the service's key could add code in a recovery that never was.
	for _, statement := range now.votes.Recoveries {
		if !offer.AttestsJoinPolicy(was, statement) {
			now.votes.Dispute(founding.GroupJoinPolicy, "no recovery that members have signed explains the change")
		}
	}
	return nil
}

// PolledKey returns the service's key at the last complete poll, or an error if there was none.
func (d Directory) PolledKey() (string, error) {
	state, err := d.load()
	if err != nil {
		return "", errors.New(err.Error()) // without the hint: a keeper must not go back to a backup
	}
	if state.Baseline == nil {
		return "", fmt.Errorf("%s lacks the rules that were last seen", d.path(recordFile))
	}
	return state.Baseline.Anchor.ServiceKey, nil
}

// Polled returns the state after the last poll, and waits for one that is under way.
func (d Directory) Polled(ctx context.Context) (*State, error) {
	_, err := d.PolledKey()
	if err != nil {
		return nil, err
	}
	lock, err := d.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	return d.load()
}

// Keys returns PolledKey, and then the other keys that the monitor has seen the service have.
func (d Directory) Keys() ([]string, error) {
	polled, err := d.PolledKey()
	if err != nil {
		return nil, err
	}
	state, err := d.load()
	if err != nil || state.Verified == nil {
		return []string{polled}, err
	}
	return append([]string{polled, Fingerprint(state.Verified)}, state.Verified.Previous...), nil
}

// Blocking returns the alerts that keep a keeper from acting: all but that about an outage.
func (s *State) Blocking() []Alert {
	return slices.DeleteFunc(slices.Clone(s.Alerts), isOutage)
}

func isOutage(a Alert) bool { return a.Kind == kindUnproven }

// anybodyCauses reports whether a refusal says only that no node of the service responds properly.
func anybodyCauses(err error) bool {
	identity, wrongIdentity := errors.AsType[*client.IdentityError](err)
	refusal, refused := errors.AsType[*client.EvidenceError](err)
	return (wrongIdentity && identity.Reason != client.ReasonFloor) || (refused && refusal.Reason == trust.ReasonMalformed)
}
