package seat

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/oldest"
	"synod/internal/member/candidate"
	memberstate "synod/internal/member/state"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
	"synod/internal/trust/succession"
)

const (
	// silenceMax is how long an address may say nothing. A machine without power does not even refuse a connection.
	silenceMax = 4 * time.Second
	// strangerMax is the time limit for an address that is not trusted yet, and could prolong a round on purpose.
	// It allows for round trips of two seconds.
	strangerMax = 20 * time.Second
	// surveyGrace is how long the others may still respond once one address has a quorum. One of them may have a newer key.
	surveyGrace = 300 * time.Millisecond
	// fullSurveyEvery is how often a host whose node votes waits for all addresses, also those beyond surveyGrace.
	fullSurveyEvery = time.Minute
)

// peer is whatever responds at an address.
type peer struct {
	*client.Client // accepts only key
	key            string
	replaces       []string   // the keys whose succession members have signed, if key follows from the trust file
	lacksFloor     bool       // members have signed key, although its history lacks the floor of the trust file
	isUnapproved   bool       // members have signed key, but not the loss of all that its history lacks
	lastKept       synod.TxID // by the recovery that has made key, unless lacksFloor
	commit         synod.TxID // zero unless the node has a quorum
	tooOld         error      // the refusal of a node that has a quorum, but runs a release that is too old
}

// survey is what the addresses have said in one round.
type survey struct {
	peers []*peer
	// serving is a node with the newest trusted key that has a quorum, or nil. failure then says why not.
	serving *peer
	failure error
}

func (s *survey) close() {
	for _, p := range s.peers {
		p.Close()
	}
}

// urls returns all known addresses. The host's own node comes first, so that its word is preferred.
func (h *host) urls() []string {
	var urls []string
	if h.node != nil {
		urls = append(urls, h.OwnURL)
	}
	others := slices.Clone(h.Peers)
	for _, s := range h.state.Seats {
		if s.HostID != h.id() {
			others = append(others, s.URL())
		}
	}
	for _, url := range others {
		if url != "" && !slices.Contains(urls, url) {
			urls = append(urls, url)
		}
	}
	return urls
}

func (h *host) survey(ctx context.Context) *survey {
	ctx, cancel := context.WithTimeout(ctx, strangerMax)
	defer cancel()
	votes := h.node != nil && h.node.voted
	isFull := votes && time.Since(h.surveyed) >= fullSurveyEvery
	if isFull || !votes {
		h.surveyed = time.Now()
	}
	urls := h.urls()
	peers := make([]*peer, len(urls))
	failures := make([]error, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		// Goroutine: ends with ctx.
		asking.Go(func() {
			peers[i], failures[i] = reach(ctx, url)
			if failures[i] == nil {
				failures[i] = h.checkServes(ctx, peers[i])
			}
			if failures[i] == nil && peers[i].tooOld == nil && !isFull {
				time.AfterFunc(surveyGrace, cancel)
			}
		})
	}
	asking.Wait()
	// Only the host's own node counts: another host could invent commits, to keep this one from a recovery.
	if h.node != nil && failures[0] == nil && peers[0].key == h.state.Service {
		h.state.Commit.note(peers[0].commit)
	}
	s := &survey{}
	for i, p := range peers {
		if p != nil {
			s.peers = append(s.peers, p)
		}
		switch {
		case failures[i] != nil:
			s.failure = errors.Join(s.failure, fmt.Errorf("%s: %w", urls[i], failures[i]))
		case s.serving == nil || slices.Contains(p.replaces, s.serving.key):
			s.serving = p
		case s.serving.tooOld != nil && p.key == s.serving.key: // one host must not keep the others out by its version
			s.serving = p
		}
	}
	if len(urls) == 0 {
		s.failure = errors.New("the host knows no other node's address")
	}
	return s
}

func reach(ctx context.Context, url string) (*peer, error) {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	cl, shown, err := candidate.ReachWithin(ctx, url, strangerMax, client.WithRetries(retriesMax))
	if err != nil {
		return nil, err
	}
	return &peer{Client: cl, key: shown.Key}, nil
}

// checkServes returns nil if a node is of the trusted service, and has a quorum.
func (h *host) checkServes(ctx context.Context, p *peer) error {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	if p.key != h.state.Service {
		err := h.checkSucceeds(ctx, p)
		if err != nil {
			return err
		}
	}
	network, err := p.Network(ctx)
	if err != nil {
		return err
	}
	if tables.ServiceStatus(network.ServiceStatus) != tables.ServiceOpen {
		return fmt.Errorf("the service has the status %.40q", network.ServiceStatus)
	}
	p.tooOld = checkRelease(ctx, p.Client)
	// A node without a quorum asks for a retry, which is no progress.
	ctx, stop := context.WithTimeout(ctx, silenceMax)
	defer stop()
	root, err := memberstate.NewestRoot(ctx, p.Client)
	if err != nil {
		return errors.New("the node has no quorum")
	}
	p.commit = root.TxID
	return nil
}

// checkRelease refuses a node that reports a release which is too old. Package ask has the same check, but would link
// more cryptography into the measured image.
func checkRelease(ctx context.Context, cl *client.Client) error {
	var version nodewire.Version
	_, _ = cl.Get(ctx, "/node/version", &version) // after a failure, the client asks again before it writes
	return oldest.Check("the node at "+cl.URL(), version.CCFVersion)
}

// checkSucceeds returns nil if members have signed that a node's key succeeds the trusted one.
func (h *host) checkSucceeds(ctx context.Context, p *peer) error {
	if slices.Contains(h.state.Replaced, p.key) {
		return errors.New("the node has a key that a recovery has replaced")
	}
	messages, err := candidate.Messages(ctx, p.Client)
	if err != nil {
		return err
	}
	chain, err := h.trust.Consortium.Follow(messages)
	if err != nil {
		return err
	}
	key, err := chain.Key(p.key)
	switch {
	case errors.As(err, new(*succession.FloorError)):
		p.replaces, p.lacksFloor = []string{h.state.Service}, true
	case err != nil:
		return err
	default:
		p.replaces, p.lastKept = key.Replaces, key.LastKept
	}
	return h.checkLossApproved(messages, p)
}
