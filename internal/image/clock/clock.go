package clock

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"synod/internal/image/launch"
)

// agreement is how far a server's time may be from the median of all.
const agreement = time.Second

// Servers are the time servers of a launch document. Only one goroutine may use them.
type Servers struct{ all []*server }

// New returns the servers that t names. It contacts none.
func New(t *launch.Time) (*Servers, error) {
	roots, err := rootsOf(t)
	if err != nil {
		return nil, err
	}
	s := &Servers{}
	for _, address := range t.Servers {
		s.all = append(s.all, &server{address: address, roots: roots, timeout: stepTimeout, distanceMax: distanceMax})
	}
	return s, nil
}

// rootsOf never returns the system's roots, which no measurement covers.
func rootsOf(t *launch.Time) (*x509.CertPool, error) {
	if t.Roots != "" {
		return t.RootPool()
	}
	pool := x509.NewCertPool()
	for root := range bundle.Roots() {
		certificate, err := x509.ParseCertificate(root.Certificate)
		if err != nil {
			return nil, fmt.Errorf("read Mozilla's roots: %w", err)
		}
		pool.AddCertWithConstraint(certificate, root.Constraint)
	}
	return pool, nil
}

// Measurement is what a majority of the servers says.
type Measurement struct {
	Ahead time.Duration // of this machine's clock; negative if it is behind
	// Ignored says why each other server did not count. It is nil if all did.
	Ignored error
}

// Measure asks all servers. It fails unless more than half of them agree.
func (s *Servers) Measure(ctx context.Context) (Measurement, error) {
	ahead, failures := make([]time.Duration, len(s.all)), make([]error, len(s.all))
	var asking sync.WaitGroup
	for i, one := range s.all {
		// Goroutine: asks one server, with timeouts. Measure waits.
		asking.Go(func() { ahead[i], failures[i] = one.ask(ctx) })
	}
	asking.Wait()
	var responses []time.Duration
	for i, err := range failures {
		if err == nil {
			responses = append(responses, ahead[i])
		}
	}
	slices.Sort(responses)
	var median time.Duration
	if len(responses) > 0 {
		median = responses[len(responses)/2]
	}
	var ignored []error
	for i, err := range failures {
		apart := (ahead[i] - median).Abs()
		if err == nil && apart > agreement {
			err = fmt.Errorf("its time is %v from the median of the servers", apart.Round(time.Millisecond))
		}
		if err != nil {
			ignored = append(ignored, fmt.Errorf("%s: %w", s.all[i].address, err))
		}
	}
	agreeing, needed := len(s.all)-len(ignored), len(s.all)/2+1
	if agreeing < needed {
		return Measurement{}, fmt.Errorf("%d of %d time servers respond and agree, want %d: %w", agreeing, len(s.all), needed, errors.Join(ignored...))
	}
	return Measurement{Ahead: median, Ignored: errors.Join(ignored...)}, nil
}
