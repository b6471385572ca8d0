package ledgercheck

import (
	"errors"
	"runtime"
	"slices"
	"sync"

	"synod/internal/store/check"
)

// signatures verifies a ledger's signatures on all CPUs, and takes the results in the ledger's order.
// Its methods belong to one goroutine.
type signatures struct {
	sparse bool // verify only the last signature of each identity

	good     *job         // the last signature that an accepted key confirms, before the first failure
	first    *check.Error // the first failure
	verified int
	doubt    bool // a verified signature cannot end the ledger

	held    *job   // if sparse: the newest signature
	running []*job // oldest first
	jobs    chan *job
	workers sync.WaitGroup
}

type job struct {
	check  *check.Check
	file   string
	offset int64

	accepted bool          // the service's key is trusted, or the run has no trusted keys
	mayEnd   bool          // see coseHistory
	keyless  bool          // Inspect reads a part that names no service, so no key can vouch
	seen     Signed        // the ledger up to here
	record   record        // of retention, up to here
	service  check.Service // a copy of the last of seen.Services, which later entries change

	done    chan struct{} // closed when the fields below are set
	err     error
	vouched bool
}

// signed returns the ledger as it was at this signature.
func (j *job) signed() Signed {
	s := j.seen
	s.Services = slices.Clone(s.Services)
	if n := len(s.Services); n > 0 {
		s.Services[n-1] = j.service
	}
	return s
}

func (s *signatures) start() {
	n := runtime.GOMAXPROCS(0)
	s.jobs = make(chan *job, 32*n)
	for range n {
		// Goroutines: verify signatures until finish closes their queue. It waits for them.
		s.workers.Go(func() {
			for j := range s.jobs {
				j.err = j.check.Run()
				j.vouched = j.err == nil && (j.keyless || j.check.Vouched())
				close(j.done)
			}
		})
	}
}

func (s *signatures) add(j *job) {
	if !s.sparse {
		s.queue(j)
		return
	}
	key := j.check.ServiceKey()
	// Signatures before the first identity have no key of a service, and the next one covers them.
	if s.held != nil && s.held.check.ServiceKey() != nil && (key == nil || !key.Equal(s.held.check.ServiceKey())) {
		s.queue(s.held)
	}
	s.held = j
}

func (s *signatures) queue(j *job) {
	if len(s.running) == cap(s.jobs) {
		s.takeOldest()
	}
	j.done = make(chan struct{})
	s.running = append(s.running, j)
	s.jobs <- j
}

func (s *signatures) takeOldest() {
	j := s.running[0]
	s.running = s.running[1:]
	<-j.done
	s.verified++
	switch bad, failed := errors.AsType[*check.Error](j.err); {
	case s.first != nil:
	case failed:
		bad.File, bad.Offset = j.file, j.offset
		s.first = bad
	case !j.vouched || !j.mayEnd:
		s.doubt = true
	case j.accepted:
		s.good = j
	}
}

// wait takes the results of all signatures so far.
func (s *signatures) wait() {
	if s.held != nil {
		s.queue(s.held)
		s.held = nil
	}
	for len(s.running) > 0 {
		s.takeOldest()
	}
}

// finish waits for all results, and returns the first failure.
func (s *signatures) finish() *check.Error {
	s.wait()
	close(s.jobs)
	s.workers.Wait()
	return s.first
}
