package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/store/wholefile"
)

// proofTimeout bounds each request of a proof.
const proofTimeout = 5 * time.Second

// Prove returns the identity and the history that a service proves against a trust file. It also checks that the
// address for files has that service, and sends its files.
func Prove(ctx context.Context, a model.Attachment) (client.State, error) {
	ctx, cancel := context.WithTimeout(ctx, 6*proofTimeout)
	defer cancel()
	service, err := client.Connect(ctx, a.URLs[0], client.WithNodes(a.URLs[1:]...), client.WithPolicy([]byte(a.TrustFile)), client.WithoutProxy(),
		client.WithTimeout(proofTimeout), client.WithCallTimeout(proofTimeout), client.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return client.State{}, fmt.Errorf("the service does not prove that it is that of the trust file: %w", err)
	}
	defer service.Close()
	proven := service.State()
	if a.FilesURL == "" {
		return proven, nil
	}
	files, err := client.Dial(a.FilesURL, client.WithServiceCertificate([]byte(proven.ServiceCertificate)), client.WithoutProxy(), client.WithRetries(0))
	if err == nil {
		defer files.Close()
		_, err = files.Get(ctx, "/node/ledger_chunks?limit=1", nil)
	}
	if err != nil {
		return proven, fmt.Errorf("%s does not send the service's ledger files, as an interface with LedgerChunkRead would: %w", a.FilesURL, err)
	}
	return proven, nil
}

// proof is the result of a poll.
type proof struct {
	verified *client.State // the last that any poll has verified; nil if none has
	failure  error         // why this poll has proven nothing
	broken   string        // describes a rollback or a fork, or is ""
}

// prover runs a monitor beside the follower, because a poll waits for each dead node in turn.
type prover struct {
	urls    atomic.Pointer[[]string] // replace the owner's once they are known
	latest  atomic.Pointer[proof]    // nil before the first poll has ended
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func startProver(ctx context.Context, dir string, a model.Attachment) *prover {
	ctx, cancel := context.WithCancel(ctx)
	p := &prover{cancel: cancel}
	p.urls.Store(&a.URLs)
	// Goroutine: polls until stop, which waits.
	p.running.Go(func() {
		for ctx.Err() == nil {
			err := p.poll(ctx, dir, a)
			if err != nil {
				p.latest.Store(&proof{failure: err})
			}
			_ = ctxtime.Sleep(ctx, interval) // the loop ends with ctx
		}
	})
	return p
}

// stop may be called on nil, and more than once.
func (p *prover) stop() {
	if p != nil {
		p.cancel()
		p.running.Wait()
	}
}

// poll returns an error if the monitor cannot begin.
func (p *prover) poll(ctx context.Context, dir string, a model.Attachment) error {
	cfg := monitor.Config{URLs: a.URLs, PolicyFile: filepath.Join(dir, "trust.json"), Timeout: proofTimeout, StateDir: state.Dir(filepath.Join(dir, "state"))}
	cfg.Options = []client.Option{client.WithDialer(notify.Guard{Allowed: a.Addresses()}.Dial)} // as the contacts have it, so without a proxy
	m, err := monitor.Open(cfg, monitor.Directory(dir), math.MaxInt64)                          // the conditions tell of an outage
	if err != nil {
		return err
	}
	defer m.Close()
	err = wholefile.Write(cfg.PolicyFile, []byte(a.TrustFile), 0o600)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		m.URLs = *p.urls.Load()
		outcome, err := m.Poll(ctx)
		p.latest.Store(proofOf(outcome, err))
		_ = ctxtime.Sleep(ctx, interval) // the loop ends with ctx
	}
	return nil
}

func proofOf(outcome monitor.Outcome, err error) *proof {
	if outcome.State == nil {
		return &proof{failure: cmp.Or(err, errors.New("no node has responded"))}
	}
	found := &proof{verified: outcome.Verified, failure: cmp.Or(outcome.Failure, err)}
	alert, isBroken := outcome.Broken()
	if isBroken {
		found.broken = alert.Text
	}
	return found
}
