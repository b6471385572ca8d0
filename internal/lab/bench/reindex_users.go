package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"synod"
)

// writers share the register's writes, so that a slow response does not lower their rate.
const writers = 10

// noPrimary matches the refusals of a write that only say that the primary is changing.
var noPrimary = regexp.MustCompile(`unknown primary|forward to primary|no response was received|` +
	synod.CodeTransactionReplicationFailed + "|" + synod.CodeRequestAlreadyForwarded)

// sessionLost matches the response with which a node ends each session of an earlier view.
var sessionLost = regexp.MustCompile(synod.CodeSessionConsistencyLost)

// notReady matches the response of an index or a sum that waits for the job.
var notReady = regexp.MustCompile(`"code":"NotReady"`)

// experience is what users have seen. The counts are of requests, however often they were repeated.
type experience struct {
	latencies      []time.Duration
	refused        int // for another reason than a change of primary
	withoutPrimary int
	notReady       int // these reads are not repeated
}

// steadyUser sends requests at a fixed rate, and repeats each until it succeeds.
type steadyUser struct {
	experience
	target Target
	conn   *conn // nil after a refusal
	err    error
}

// startUsers reads and writes the register until stop is called. cents then has the amount of each invoice.
func startUsers(ctx context.Context, t Target, cents []int) (stop func() (experience, error)) {
	var users []*steadyUser
	var wg sync.WaitGroup
	done := make(chan struct{})
	start := func(request func(c, i int) []byte) {
		u := &steadyUser{target: t}
		id := len(users)
		users = append(users, u)
		// Goroutine: one for each user. stop ends it, and waits.
		wg.Go(func() { u.run(ctx, done, func(i int) []byte { return request(id, i) }) })
	}
	for range writers {
		start(func(writer, i int) []byte {
			number := scattered(i, len(cents)/writers)*writers + writer // no two writers share an invoice
			cents[number]++
			return withHeader(writeRows(number, number+1, cents[number]), "x-synod-wait: committed")
		})
	}
	start(pages("forward"))
	start(pages("reverse"))
	start(monthlySums)
	return func() (all experience, err error) {
		close(done)
		wg.Wait()
		for _, u := range users {
			all.latencies = append(all.latencies, u.latencies...)
			all.refused += u.refused
			all.notReady += u.notReady
			all.withoutPrimary += u.withoutPrimary
			err = errors.Join(err, u.err)
		}
		slices.Sort(all.latencies)
		return all, err
	}
}

func (u *steadyUser) run(ctx context.Context, done <-chan struct{}, request func(i int) []byte) {
	defer u.disconnect()
	tick := time.NewTicker(time.Second * writers / registerWrites)
	defer tick.Stop()
	for i := 0; u.err == nil; i++ {
		u.err = u.send(ctx, request(i))
		select {
		case <-done:
			return
		case <-tick.C:
		}
	}
}

func (u *steadyUser) send(ctx context.Context, request []byte) error {
	began := time.Now()
	refused, withoutPrimary := 0, 0
	err := poll(ctx, func() error {
		a, err := u.exchange(ctx, request)
		switch {
		case err == nil && a.status == 200 && (a.outcome == "" || a.outcome == "Committed"):
			return nil
		case notReady.Match(a.body) && bytes.HasPrefix(request, []byte("GET ")):
			u.notReady++
			return nil
		case sessionLost.Match(a.body):
		case noPrimary.Match(a.body) || a.outcome != "":
			withoutPrimary = 1
		default:
			refused = 1
		}
		u.disconnect()
		return errors.Join(err, fmt.Errorf("status %d: %s", a.status, a.body))
	})
	u.latencies = append(u.latencies, time.Since(began))
	u.refused += refused
	u.withoutPrimary += withoutPrimary
	return err
}

func (u *steadyUser) exchange(ctx context.Context, request []byte) (reply, error) {
	if u.conn == nil {
		c, err := dial(ctx, u.target)
		if err != nil {
			return reply{}, err
		}
		u.conn = c
	}
	return u.conn.exchange(request)
}

func (u *steadyUser) disconnect() {
	if u.conn != nil {
		_ = u.conn.Close()
		u.conn = nil
	}
}
