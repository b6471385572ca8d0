package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/base/redact"
	"synod/receipt"
)

const (
	// trustAgeMax and syncAgeMax are the times after which a request repeats these checks.
	trustAgeMax = 10 * time.Minute
	syncAgeMax  = time.Minute
	// The pause before a retry doubles from pauseMin to pauseMax.
	pauseMin = 20 * time.Millisecond
	pauseMax = time.Second
	// busyPauseMax limits the pause that a busy node can ask for.
	busyPauseMax = 5 * time.Second
)

// Service is a verified connection to a service. It is safe for concurrent use.
type Service struct {
	redact.Struct
	o     *options
	nodes []*url.URL
	node  atomic.Int64 // index of the node in use

	known   atomic.Pointer[knowledge]
	refused atomic.Pointer[HistoryError] // once set, all calls fail
	queue   proofQueue

	// doubts counts the reasons to sync, and suspicions those to check the identity.
	doubts, suspicions atomic.Uint64
	checked            atomic.Pointer[checks]
	checking           chan struct{} // a lock that a context can end the wait for

	warned atomic.Pointer[time.Time] // of the last warning about a node
	logged []string                  // the warnings of all trust checks so far; guarded by checking

	saving sync.Mutex
	saved  *knowledge // what the state file has
}

// knowledge is an identity and the newest root that it has signed. It is replaced, never changed.
// Both are nil before the first sync.
type knowledge struct {
	id   *serviceIdentity
	root *receipt.SignedRoot
}

// checks records the last successful trust check and sync. It is replaced, never changed.
type checks struct {
	trusted, synced    time.Time
	suspicions, doubts uint64     // the counts when each began
	view               synod.View // of the first root after the trust check
	warnings           []string   // of the trust check
}

// link is one node, reached as a node of one identity.
type link struct {
	*Client
	id *serviceIdentity
	// fresh means that a trust check has just accepted id. It replaces the known identity if its
	// ledger extends the known root.
	fresh bool
	// floor is the root that this check has linked to a trust file's floor, or nil. The check had a
	// connection of its own, so the host can lead this link to another copy of the service.
	floor *receipt.SignedRoot
}

// Connect verifies the identity and the evidence of the service at an https URL, and fetches its
// newest signed root. It needs WithPolicy, WithServiceCertificate or both. The node gets no
// credential before it has passed these checks.
//
// If no node can be reached, Connect tries each again as often as WithRetries allows.
func Connect(ctx context.Context, rawURL string, opts ...Option) (*Service, error) {
	first, err := parseNode(rawURL)
	if err != nil {
		return nil, err
	}
	o, err := newOptions(opts)
	if err != nil {
		return nil, err
	}
	if o.state != nil && o.stateFile != "" {
		return nil, errors.New("both WithState and WithStateFile are set: use one")
	}
	if o.service == nil && o.policy == nil {
		if o.state == nil {
			return nil, fmt.Errorf("%w: use WithPolicy or WithServiceCertificate", ErrNoServiceCertificate)
		}
		if err := WithServiceCertificate([]byte(o.state.ServiceCertificate))(o); err != nil {
			return nil, damaged("the state", err)
		}
	}
	s := &Service{o: o, nodes: append([]*url.URL{first}, o.nodes...), checking: make(chan struct{}, 1)}
	s.queue.turn = make(chan struct{}, 1)
	s.known.Store(&knowledge{})
	s.checked.Store(&checks{})
	if err := s.restore(); err != nil {
		return nil, err
	}
	if err := s.persist(ctx, (o.retriesMax+1)*len(s.nodes), nil); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Fingerprint returns the hex SHA-256 of the service's present public key, in DER.
func (s *Service) Fingerprint() string { return s.known.Load().id.fingerprint }

// Trusted returns the fingerprint of the caller's key that the service has, or has proven a recovery
// from: the pin, or one of the policy's service keys. It is "" if the policy names only code.
func (s *Service) Trusted() string { return s.known.Load().id.matched }

// Warnings returns what the last trust check has to report, such as a certificate that ends soon, or a trust file that is
// older than the last change of members. Each warning is also logged once: see WithLogger.
func (s *Service) Warnings() []string { return slices.Clone(s.checked.Load().warnings) }

// Client returns a client for the node in use. It trusts the present identity and has the same
// certificate and token, but checks no history. Get it again after a recovery.
func (s *Service) Client() *Client { return s.known.Load().id.clients[s.node.Load()] }

// Close closes idle connections. Running calls continue.
func (s *Service) Close() {
	if id := s.known.Load().id; id != nil {
		id.web.CloseIdleConnections()
	}
}

// persist runs the checks that are due, and then attempt, if there is one. After a
// *ConnectionError it does both again, until the time limit. If unreachedMax is not 0, it also
// stops once so many connections could not be made.
func (s *Service) persist(ctx context.Context, unreachedMax int, attempt func(context.Context, link) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.callTimeout)
	defer cancel()
	var last *ConnectionError
	var asked time.Duration // the longest pause that a busy node has asked for, since the last such pause
	began := time.Now()
	for failures, unreached := 0, 0; ; failures++ {
		node, err := s.ready(ctx)
		if err == nil && attempt != nil {
			id := s.known.Load().id
			err = attempt(ctx, link{Client: id.clients[node], id: id})
		}
		failed, ok := err.(*ConnectionError) //nolint:errorlint // an error that wraps one is final
		if !ok {
			return err
		}
		if ctx.Err() == nil || last == nil {
			last = failed // else it only says that the time is over
		}
		if ctx.Err() == nil && time.Since(began) >= quietTime {
			s.logFailure(ctx, s.nodes[node], failed.Err)
		}
		s.noteFailure(node, failed)
		if errors.Is(failed, errNotSent) {
			if unreached++; unreached == unreachedMax {
				return last
			}
		}
		pause := backoff.Pause(failures/len(s.nodes), pauseMin, pauseMax)
		busy, isBusy := errors.AsType[*busyError](failed)
		if isBusy {
			asked = max(asked, busy.pause)
		}
		if (failures+1)%len(s.nodes) == 0 { // each node was tried
			pause = max(pause, asked)
			asked = 0
		}
		if ctx.Err() != nil || ctxtime.Sleep(ctx, pause) != nil {
			return &ConnectionError{fmt.Errorf("%w (stopped trying: %w)", last.Err, ctx.Err())}
		}
	}
}

// busyError is the refusal of a node that is overloaded, with the pause that it asks for.
type busyError struct {
	error
	pause time.Duration
}

func (e *busyError) Unwrap() error { return e.error }

// withPause adds retry-after to a refusal with NodeBusy. The causes of other refusals, such as an
// election, usually pass much sooner than that header says.
func withPause(refusal error, header http.Header) error {
	seconds, err := strconv.ParseUint(header.Get("retry-after"), 10, 32)
	if err != nil || !hasCode(refusal, synod.CodeNodeBusy) {
		return refusal
	}
	return &busyError{refusal, min(time.Duration(seconds)*time.Second, busyPauseMax)}
}

// persistWatched is persist for attempts that should not take long, unlike a feed.
func (s *Service) persistWatched(ctx context.Context, attempt func(context.Context, link) error) error {
	return s.persist(ctx, 0, func(ctx context.Context, l link) error {
		return s.watched(ctx, l.base, func() error { return attempt(ctx, l) })
	})
}

// noteFailure prepares the next attempt after a node has failed.
func (s *Service) noteFailure(node int64, err error) {
	s.doubts.Add(1)
	if is[*tls.CertificateVerificationError](err) {
		s.suspicions.Add(1)
	}
	if wire, ok := errors.AsType[*synod.Error](err); ok {
		if wire.Status == http.StatusAccepted {
			return // this node is preparing the response
		}
		if wire.Code == synod.CodeSessionConsistencyLost {
			s.Close() // the other connections have lost their sessions too
		}
	}
	s.leave(node)
}

// leave turns to the next node, unless another call has done so.
func (s *Service) leave(node int64) { s.node.CompareAndSwap(node, (node+1)%int64(len(s.nodes))) }

// due reports which checks must run before the next request.
func (s *Service) due() (trust, sync bool) {
	c := s.checked.Load()
	trust = c.trusted.IsZero() || time.Since(c.trusted) > trustAgeMax || c.suspicions != s.suspicions.Load() ||
		s.known.Load().root.TxID.View != c.view // a code update changes the view
	return trust, trust || time.Since(c.synced) > syncAgeMax || c.doubts != s.doubts.Load()
}

// ready runs the checks that are due, and returns the node to use. Concurrent calls share them.
func (s *Service) ready(ctx context.Context) (node int64, err error) {
	if _, due := s.due(); due {
		select {
		case s.checking <- struct{}{}:
			defer func() { <-s.checking }()
		case <-ctx.Done():
			return -1, &ConnectionError{ctx.Err()}
		}
		if node = s.node.Load(); s.refused.Load() == nil {
			err = s.watched(ctx, s.nodes[node], func() error { return s.check(ctx, node) })
		}
	} else {
		node = s.node.Load()
	}
	if refused := s.refused.Load(); refused != nil {
		return node, refused
	}
	if is[*IdentityError](err) || is[*EvidenceError](err) {
		s.leave(node) // this call fails, but one bad address must not stop all later ones
	}
	return node, err
}

// check runs the checks that are due at one node. The caller holds s.checking.
func (s *Service) check(ctx context.Context, node int64) error {
	done := *s.checked.Load()
	trust, sync := s.due()
	if sync && !trust {
		id := s.known.Load().id
		done.synced, done.doubts = time.Now(), s.doubts.Load()
		if err := s.sync(ctx, link{Client: id.clients[node], id: id}); err != nil {
			return err
		}
		s.checked.Store(&done)
		trust, _ = s.due() // the root may be from another view
	}
	if !trust {
		return nil
	}
	next := checks{trusted: time.Now(), synced: time.Now(), suspicions: s.suspicions.Load(), doubts: s.doubts.Load()}
	old := s.known.Load().id
	verdict, err := s.checkTrust(ctx, s.nodes[node])
	if err != nil {
		return err
	}
	id, err := s.identityFor(verdict)
	if err != nil {
		return err
	}
	err = s.sync(ctx, link{Client: id.clients[node], id: id, fresh: true, floor: verdict.Root})
	now := s.known.Load()
	for _, unused := range []*serviceIdentity{old, id} {
		if unused != nil && unused != now.id {
			unused.web.CloseIdleConnections()
		}
	}
	if err == nil {
		next.view = now.root.TxID.View
		next.warnings = verdict.Warnings
		s.checked.Store(&next)
		s.logWarnings(ctx, verdict.Warnings)
	}
	return err
}
