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

const soakConnections = 48

func soakMessage(id int) string { return fmt.Sprintf("%032d", id) }

func soakRecord(id int) string { return fmt.Sprintf(`{"id":%d,"msg":"%s"}`, id, soakMessage(id)) }

func getWith(path, header string) []byte {
	return fmt.Appendf(nil, "GET %s HTTP/1.1\r\nhost: bench\r\n%s\r\n\r\n", path, header)
}

// under runs an event while new connections to all nodes send each requests.
func (s *soak) under(each int, event func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var wg, started sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	errs := make([]error, soakConnections)
	for i := range soakConnections {
		u := &user{
			soak: s, target: s.Nodes[i%len(s.Nodes)].Target, writes: i%4 == 0, bearer: s.issuer.bearer(s, i),
			random: rand.New(rand.NewPCG(uint64(s.round), uint64(i))), committed: "2.1",
		}
		started.Add(1)
		wg.Go(func() {
			defer u.hangUp()
			errs[i] = u.send(ctx, u.next())
			started.Done()
			for n := 1; n < each && errs[i] == nil; n++ {
				errs[i] = u.send(ctx, u.next())
			}
		})
	}
	started.Wait()
	event()
	wg.Wait()
	s.must(errors.Join(errs...))
}

// user is one client. Most only read, because a backup forwards all requests of a session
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

// call is a request, the status of its answer, and a part of the answer's body.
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
	case u.writes && n < 600:
		return call{Post("/app/reused", soakRecord(id)), 200, "true"}
	case n < 5:
		return call{getWith("/app/reused"+query, "x-synod-consistency: linearizable"), 200, soakMessage(id)}
	case n < 10:
		return call{Get("/gov/service/members?api-version=2024-07-01"), 200, "Active"}
	case n < 11:
		return call{Get("/app/fresh"), 500, "InternalError"} // the script throws
	case n < 60:
		return call{Get("/app/fresh" + query), 200, soakMessage(id)}
	case n < 650:
		return call{Get("/app/reused" + query), 200, soakMessage(id)}
	case n < 800:
		return call{getWith("/app/token"+query, u.bearer), 200, soakMessage(id)}
	case n < 820:
		return call{getWith("/app/token"+query, "authorization: Bearer none"), 401, ""}
	case n < 840:
		return call{Get(fmt.Sprintf("/app/unknown/%d", u.random.Uint64())), 404, ""}
	default:
		return call{Get("/node/tx?transaction_id=" + u.committed), 200, u.committed}
	}
}

// send repeats a call while the node answers with a temporary error. Any other answer is an
// error, and so is a connection that ends without notice.
func (u *user) send(ctx context.Context, c call) (err error) {
	for end := time.Now().Add(patience); ctx.Err() == nil; {
		if u.conn == nil {
			if u.conn, err = dial(ctx, u.target); err != nil {
				return err
			}
		}
		_ = u.conn.net.SetDeadline(time.Now().Add(patience)) // exchange reports a closed connection
		a, err := u.conn.exchange(c.request)
		if err != nil {
			return fmt.Errorf("%.60q: %w", c.request, err)
		}
		if a.last {
			u.hangUp()
		}
		if a.status == c.status && bytes.Contains(a.body, []byte(c.text)) {
			if a.outcome == "Committed" {
				u.committed = a.txID
			}
			return nil
		}
		if !u.soak.temporary(a) || time.Now().After(end) {
			return fmt.Errorf("%.60q: got %d %s, want %d with %q", c.request, a.status, a.body, c.status, c.text)
		}
		_ = sleepFor(ctx, 20*time.Millisecond)
	}
	return ctx.Err()
}

// temporary reports whether docs/routing.md or docs/history.md lets a client try again,
// and counts the answer.
func (s *soak) temporary(a answer) bool {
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
