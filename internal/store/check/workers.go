package check

import (
	"errors"
	"runtime"
	"sync"

	"synod"
)

// signatures verifies a ledger's signatures on all CPUs, and takes the results in the ledger's order.
// Its methods belong to one goroutine.
type signatures struct {
	sparse bool // verify only the last signature of each identity

	good     synod.TxID // the last vouched signature before the first failure
	first    *Error     // the first failure
	verified int
	doubt    bool // a verified signature is not vouched for

	held    *job   // if sparse: the newest signature
	running []*job // oldest first
	jobs    chan *job
	workers sync.WaitGroup
}

type job struct {
	check  *Check
	file   string
	offset int64

	done    chan struct{} // closed when the fields below are set
	err     error
	vouched bool
}

func (s *signatures) start() {
	n := runtime.GOMAXPROCS(0)
	s.jobs = make(chan *job, 32*n)
	for range n {
		// Goroutines: verify signatures until finish closes their queue. It waits for them.
		s.workers.Go(func() {
			for j := range s.jobs {
				j.err = j.check.Run()
				j.vouched = j.err == nil && j.check.Vouched()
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
	// Signatures before the first identity have no key of a service, and the next one covers them.
	if s.held != nil && s.held.check.serviceKey != nil && !s.held.check.serviceKey.Equal(j.check.serviceKey) {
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
	switch bad, failed := errors.AsType[*Error](j.err); {
	case s.first != nil:
	case failed:
		bad.File, bad.Offset = j.file, j.offset
		s.first = bad
	case j.vouched:
		s.good = j.check.TxID
	default:
		s.doubt = true
	}
}

// finish waits for all results, and returns the first failure.
func (s *signatures) finish() *Error {
	if s.held != nil {
		s.queue(s.held)
	}
	close(s.jobs)
	for len(s.running) > 0 {
		s.takeOldest()
	}
	s.workers.Wait()
	return s.first
}
