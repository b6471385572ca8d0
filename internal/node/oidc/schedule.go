package oidc

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/node/auth"
)

const (
	// retryMin is the time until a failed fetch of an issuer's keys is repeated. It doubles with each failure.
	retryMin = time.Second
	// retryMax is the longest time until a failed fetch of an issuer's keys is repeated.
	retryMax = 15 * time.Second
	// unknownKeyInterval is the shortest time between two fetches of an issuer's keys that tokens with
	// unknown keys cause. Anybody can send such tokens.
	unknownKeyInterval = 10 * time.Second
)

// Issuer is an issuer whose keys nodes fetch.
type Issuer struct {
	Name      string
	Roots     Roots
	Responded bool // it has responded to this node before
}

// Schedule decides when the keys of each issuer are fetched. The zero value has no issuers. It is safe
// for concurrent use.
type Schedule struct {
	mu      sync.Mutex
	issuers map[string]*scheduled // guarded by mu
	running map[string]bool       // guarded by mu; also has issuers that were removed meanwhile
}

type scheduled struct {
	Issuer
	constraints []string // of its keys
	due         bool
	retry       time.Time // zero after a success
	failures    int       // in a row
	wanted      bool      // because of a token
	quiet       time.Time // until then, wanted has to wait
}

// Set replaces the issuers. Both maps are by issuer. With due, all keys are fetched at once.
func (s *Schedule) Set(roots map[string]Roots, constraints map[string][]string, due bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	issuers := make(map[string]*scheduled, len(roots))
	for name := range roots {
		i := s.issuers[name]
		if i == nil {
			i = &scheduled{}
		}
		i.Name, i.Roots, i.due = name, roots[name], i.due || due
		i.constraints = slices.Compact(slices.Sorted(slices.Values(constraints[name])))
		issuers[name] = i
	}
	s.issuers = issuers
}

// Want asks for the keys of the issuers that could have signed a token with the claim iss, and reports
// whether that is new. A request that comes too early is kept: otherwise a flood of invalid tokens could
// hide a valid one.
func (s *Schedule) Want(iss string) (news bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, i := range s.issuers {
		if !i.wanted && (strings.TrimRight(name, "/") == strings.TrimRight(iss, "/") ||
			slices.ContainsFunc(i.constraints, func(c string) bool { return auth.MayIssue(c, iss) })) {
			i.wanted, news = true, true
		}
	}
	return news
}

// takeWanted reports whether a token may cause a fetch now.
func (i *scheduled) takeWanted(now time.Time) bool {
	if !i.wanted || now.Before(i.quiet) {
		return false
	}
	i.wanted, i.quiet = false, now.Add(unknownKeyInterval)
	return true
}

// TakeWanted returns the issuers whose keys are wanted, for a node that does not fetch them itself.
func (s *Schedule) TakeWanted(now time.Time) (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, i := range s.issuers {
		if i.takeWanted(now) {
			names = append(names, name)
		}
	}
	return names
}

// Start returns the issuers to ask now, so that at most atOnce are being asked. The caller must call
// End or Abandon for each.
func (s *Schedule) Start(now time.Time, atOnce int) (started []Issuer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running == nil {
		s.running = map[string]bool{}
	}
	for name, i := range s.issuers {
		if s.running[name] || len(s.running) >= atOnce {
			continue
		}
		if i.due || !i.retry.IsZero() && !now.Before(i.retry) || i.takeWanted(now) {
			i.due, i.wanted, s.running[name] = false, false, true
			started = append(started, i.Issuer)
		}
	}
	return started
}

// End notes the result of a fetch.
func (s *Schedule) End(name string, now time.Time, err error) {
	s.finish(name, func(i *scheduled) {
		i.Responded = i.Responded || err == nil || errors.Is(err, ErrResponse)
		if err == nil {
			i.failures, i.retry = 0, time.Time{}
			return
		}
		i.retry = now.Add(backoff.Pause(i.failures, retryMin, retryMax))
		i.failures++
	})
}

// Abandon ends a fetch whose result says nothing about the issuer. It is repeated.
func (s *Schedule) Abandon(name string, now time.Time) {
	s.finish(name, func(i *scheduled) { i.retry = now.Add(retryMin) })
}

func (s *Schedule) finish(name string, note func(*scheduled)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, name)
	if i := s.issuers[name]; i != nil {
		note(i)
	}
}

// Failing returns the issuers whose last fetch has failed, each with its number of failures in a row.
func (s *Schedule) Failing() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	failing := map[string]int{}
	for name, i := range s.issuers {
		if i.failures > 0 {
			failing[name] = i.failures
		}
	}
	return failing
}
