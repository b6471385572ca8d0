//go:build e2e && linux

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	soakWriters, soakReaders = 18, 6
	// readsPerWrite is how many requests a reader sends for each of a writer. It sends them
	// at once, which saves most of the client's CPU time.
	readsPerWrite = 47
	// soakStep is the number of requests when each client has had one turn.
	soakStep = soakWriters + soakReaders*readsPerWrite
)

func soakMessage(id int) string { return fmt.Sprintf("%032d", id) }

func soakRecord(id int) string { return fmt.Sprintf(`{"id":%d,"msg":"%s"}`, id, soakMessage(id)) }

func getWith(path, header string) []byte { return withHeader(Get(path), header) }

// under runs an event while new connections to all nodes have each turns.
func (s *soak) under(each int, event func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var wg, started sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	errs := make([]error, soakWriters+soakReaders)
	for i := range errs {
		u := &user{
			soak: s, target: s.Nodes[i%len(s.Nodes)].Target, writes: i < soakWriters, bearer: s.issuer.bearer(s, i),
			random: rand.New(rand.NewPCG(uint64(s.round), uint64(i))), committed: "2.1", //nolint:gosec // a seeded test
		}
		started.Add(1)
		wg.Go(func() {
			defer u.hangUp()
			errs[i] = u.turn(ctx)
			started.Done()
			for n := 1; n < each && errs[i] == nil; n++ {
				errs[i] = u.turn(ctx)
			}
		})
	}
	started.Wait()
	event()
	wg.Wait()
	s.must(errors.Join(errs...))
}

// user is one client. Some only read, because a follower forwards all requests of a session
// after its first write.
type user struct {
	soak      *soak
	target    Target
	writes    bool
	bearer    string // header line
	random    *rand.Rand
	committed string // ID of its last write that is known to be committed
	conn      *conn
}

// call is a request, the status of its response, and a part of the response's body.
type call struct {
	request []byte
	status  int
	text    string
}

func (u *user) next() call {
	id, n := u.random.IntN(keys), u.random.IntN(1000)
	query := "?id=" + strconv.Itoa(id)
	switch {
	case u.writes && n < 2:
		return call{PostCommitted("/app/reused", soakRecord(id)), 200, "true"}
	case u.writes && n < 4:
		return call{Get("/node/receipt?transaction_id=" + u.committed), 200, "signature"}
	case u.writes && n < 50:
		return call{Post("/app/fresh", soakRecord(id)), 200, "true"}
	case u.writes && n < 900:
		return call{Post("/app/reused", soakRecord(id)), 200, "true"}
	case n < 1:
		return call{getWith("/app/reused"+query, "x-synod-consistency: linearizable"), 200, soakMessage(id)}
	case n < 2:
		return call{Get("/gov/service/members?api-version=2024-07-01"), 200, "Active"}
	case n < 3:
		return call{Get("/app/fresh"), 500, "InternalError"} // the script throws
	case n < 15:
		return call{Get("/app/fresh" + query), 200, soakMessage(id)}
	case n < 65:
		return call{getWith("/app/token"+query, u.bearer), 200, soakMessage(id)}
	case n < 85:
		return call{getWith("/app/token"+query, "authorization: Bearer none"), 401, ""}
	case n < 135:
		return call{Get(fmt.Sprintf("/app/unknown/%d", u.random.Uint64())), 404, ""}
	case n < 500:
		return call{Get("/node/commit"), 200, "transaction_id"}
	case n >= 850:
		return call{Get("/app/reused" + query), 200, soakMessage(id)}
	default:
		return call{Get("/node/tx?transaction_id=" + u.committed), 200, u.committed}
	}
}

// turn sends the user's next calls, and repeats those that get a temporary error.
func (u *user) turn(ctx context.Context) (err error) {
	calls := []call{u.next()}
	for !u.writes && len(calls) < readsPerWrite {
		calls = append(calls, u.next())
	}
	for end := time.Now().Add(waitTimeout); ctx.Err() == nil; {
		if calls, err = u.send(ctx, calls, end); err != nil || len(calls) == 0 {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
	return ctx.Err()
}

// send returns the calls to repeat. A wrong response is an error, and so are a temporary one
// after end, and a connection that ends without notice.
func (u *user) send(ctx context.Context, calls []call, end time.Time) (again []call, err error) {
	if u.conn == nil {
		if u.conn, err = dial(ctx, u.target); err != nil {
			return nil, err
		}
	}
	var requests []byte
	for _, c := range calls {
		requests = append(requests, c.request...)
	}
	_ = u.conn.net.SetDeadline(time.Now().Add(waitTimeout)) // Write reports a closed connection
	if _, err := u.conn.net.Write(requests); err != nil {
		return nil, err
	}
	for i, c := range calls {
		a, err := u.conn.read()
		switch {
		case err != nil:
			return nil, fmt.Errorf("%.60q: %w", c.request, err)
		case a.status == c.status && bytes.Contains(a.body, []byte(c.text)):
			if a.outcome == "Committed" {
				u.committed = a.txID
			}
		case u.soak.temporary(a) && time.Now().Before(end):
			again = append(again, c)
		default:
			return nil, fmt.Errorf("%.60q: got %d %s, want %d with %q", c.request, a.status, a.body, c.status, c.text)
		}
		if a.last {
			u.hangUp()
			return append(again, calls[i+1:]...), nil
		}
	}
	return again, nil
}

// temporary reports whether docs/reference/call-protocol.md or docs/develop/history.md lets a client try again,
// and counts the response.
func (s *soak) temporary(a reply) bool {
	var body struct{ Error struct{ Code string } }
	_ = json.Unmarshal(a.body, &body) // 202 is not JSON
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused[fmt.Sprint(a.status, " ", body.Error.Code)]++
	return slices.Contains([]int{202, 503, 504}, a.status) ||
		slices.Contains([]string{"SessionConsistencyLost", "TransactionPendingOrUnknown"}, body.Error.Code)
}

func (u *user) hangUp() {
	if u.conn != nil {
		_ = u.conn.Close()
		u.conn = nil
	}
}
