package jobs

import (
	"slices"
	"time"

	"synod/internal/base/backoff"
)

const (
	// retryMin is the first pause after a failure.
	retryMin = 250 * time.Millisecond
	// patience is how long temporary errors may last before they count as a failure. It outlasts an election.
	patience = 30 * time.Second
)

// retry is the state of a request whose last attempts have achieved nothing.
type retry struct {
	pause   time.Duration
	at      time.Time // of the next attempt
	since   time.Time // of the first error in a row
	failure error     // nil while there are only temporary errors, within patience
}

// postpone schedules the next attempt. err is nil if the application has only declined.
func (r *retry) postpone(err error, pauseMax time.Duration) {
	now := time.Now()
	r.pause = backoff.Next(r.pause, retryMin, pauseMax)
	r.at = now.Add(r.pause)
	if err == nil {
		r.since = time.Time{}
		r.failure = nil
		return
	}
	if r.since.IsZero() {
		r.since = now
	}
	if !isTemporary(err) || now.Sub(r.since) >= patience {
		r.failure = err
	}
}

// entry is a due job.
type entry struct {
	retry
	name     string
	steps    int // committed since it became due
	progress Progress
	// stuck: it has failed or keeps declining, and no other job has advanced since, which could have mended that.
	stuck bool
}

// queue has the due jobs, in the order of their turns.
type queue []*entry

// update keeps the places of the jobs that are still due, and adds the others at the end.
func (q *queue) update(due []string) {
	before := len(*q)
	*q = slices.DeleteFunc(*q, func(e *entry) bool { return !slices.Contains(due, e.name) })
	if len(*q) < before { // another caller has finished a job
		q.unstick()
	}
	for _, name := range due {
		if !slices.ContainsFunc(*q, func(e *entry) bool { return e.name == name }) {
			*q = append(*q, &entry{name: name})
		}
	}
}

// noteProgress gives each job the progress that a list has for it.
func (q *queue) noteProgress(all []Job) {
	for _, e := range *q {
		i := slices.IndexFunc(all, func(job Job) bool { return job.Name == e.name })
		if i >= 0 {
			e.progress = all[i].Progress
		}
	}
}

// next returns the first job that need not wait, and moves it to the end. It returns nil if all must wait.
func (q *queue) next() *entry {
	for _, e := range *q {
		if time.Until(e.at) <= 0 {
			q.remove(e)
			*q = append(*q, e)
			return e
		}
	}
	return nil
}

func (q *queue) remove(e *entry) {
	*q = slices.DeleteFunc(*q, func(other *entry) bool { return other == e })
}

// advanced records a committed step of a job.
func (q *queue) advanced(e *entry) {
	e.steps++
	e.retry = retry{}
	q.unstick()
}

func (q *queue) unstick() {
	for _, e := range *q {
		e.stuck = false
	}
}

func (q *queue) allStuck() bool {
	return !slices.ContainsFunc(*q, func(e *entry) bool { return !e.stuck })
}
