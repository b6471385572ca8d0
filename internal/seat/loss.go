package seat

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"synod"
	"synod/internal/trust/succession"
)

// Members' signatures on a recovery do not say how much they agree to lose. If the signatures counted for ever, one party
// could keep a signed restore from the other hosts, let the service go on, and later drop all new commits with it.
// So a signature does not count for the loss of a commit that came more than consentLasts after it.

const (
	// consentLasts leaves time for the last member to sign and for the hosts to notice, also if their clocks differ.
	consentLasts = 10 * time.Minute
	// noteEvery keeps a busy service from making the host write its state in each round.
	noteEvery = time.Minute
)

// seenCommit is a commit of the trusted service, and when the host has first known of it.
type seenCommit struct {
	SeqNo synod.SeqNo `json:"seqno"`
	At    time.Time   `json:"at"`
}

func (c *seenCommit) note(id synod.TxID) {
	if id.SeqNo > c.SeqNo && time.Since(c.At).Abs() >= noteEvery {
		*c = seenCommit{id.SeqNo, time.Now()}
	}
}

// keepUpTo forgets only what a recovery has lost: a withheld restore of the earlier key would drop the rest too.
func (c *seenCommit) keepUpTo(last synod.TxID) {
	c.SeqNo = min(c.SeqNo, last.SeqNo)
	if c.SeqNo == 0 {
		*c = seenCommit{}
	}
}

var errLossNotApproved = errors.New("the node lacks committed transactions whose loss too few members have approved themselves. " +
	"Either the service has gone on after they signed, or a clock is wrong. Only if members want that loss, restart this host with a trust file of that recovery")

// checkLossApproved is for a key that enough members have signed.
func (h *host) checkLossApproved(messages [][]byte, p *peer) error {
	approvals := slices.DeleteFunc(slices.Clone(messages), func(message []byte) bool {
		s, err := succession.Parse(message)
		return err != nil || !h.stillCounts(s, p)
	})
	if len(approvals) == len(messages) { // the caller has verified just these
		return nil
	}
	chain, err := h.trust.Consortium.Follow(approvals)
	if err != nil {
		return err
	}
	_, err = chain.Key(p.key)
	if err == nil || errors.As(err, new(*succession.FloorError)) {
		return nil
	}
	p.isUnapproved = true
	return errLossNotApproved
}

func (h *host) stillCounts(s *succession.Signed, p *peer) bool {
	key := s.Identity.Fingerprint()
	switch {
	case s.Kind != succession.KindSuccession || h.state.hasTrusted(key):
		return true
	case p.lacksFloor && key == p.key && s.Delegation != nil: // a keeper signs only if it knows of no loss
		return false
	}
	seen, lasts := h.state.Commit, consentLasts
	if s.Delegation != nil { // nor has it agreed that the service goes on, and loses more
		lasts = 0
	}
	return s.LastKept.SeqNo >= seen.SeqNo || !s.CreatedAt.Before(seen.At.Add(-lasts))
}

// warnOfUnapproved says once why the host stays with a service that members have signed away.
func (h *host) warnOfUnapproved(ctx context.Context, found *survey) {
	for _, p := range found.peers {
		if p.isUnapproved && !slices.Contains(h.unapproved, p.key) {
			h.unapproved = append(h.unapproved, p.key)
			h.say(ctx, slog.LevelWarn, fmt.Sprintf("the host does not join the recovery at %s: %v", p.URL(), errLossNotApproved))
		}
	}
}
