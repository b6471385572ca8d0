package portal

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

const (
	// tunnelsMax bounds the open tunnels, and tunnelsEachMax those of one user.
	tunnelsMax     = 128
	tunnelsEachMax = 8
	// tunnelLife is how long a tunnel stays open.
	tunnelLife = time.Minute
	// tunnelWait is how long one exchange waits for the node.
	tunnelWait = 5 * time.Second
	// tunnelIdle is the time without an exchange after which a tunnel makes room for its user's next one.
	tunnelIdle = tunnelWait + 2*time.Second
	// tunnelReadMax bounds the bytes from the node in one exchange.
	tunnelReadMax = 256 << 10
)

// tunnel is a connection to a node's address for clients. A page speaks TLS through it (see the directory
// caller), so the server has neither the text nor the user's key.
type tunnel struct {
	user string
	conn net.Conn
	end  *time.Timer
	busy sync.Mutex // held during an exchange
	used time.Time  // guarded by tunnels.mu: when the last exchange began
}

// tunnels are the open tunnels.
type tunnels struct {
	mu   sync.Mutex
	open map[string]*tunnel // guarded by mu: by ID
}

// tunnelBytes is the body of an exchange, and of its response.
type tunnelBytes struct {
	Data   []byte `json:"data"`
	Closed bool   `json:"closed,omitempty"`
}

var errNoTunnel = &problem{http.StatusNotFound, "NoTunnel", "The connection to the node has ended."}

type newTunnel struct {
	ID string `json:"id"`
}

// openTunnel connects to the primary of a network. The reader role may not: its holders might have no other way to
// the nodes, and an application can let anybody write.
func (p *Portal) openTunnel(_ http.ResponseWriter, r *http.Request, n model.Network) (*newTunnel, error) {
	if err := p.allow(r.Context(), model.Govern, actionGovern, n.ID.ResourceID()); err != nil {
		return nil, err
	}
	address, err := addressOf(n, "primary")
	if err != nil {
		return nil, err
	}
	conn, err := p.connect(r.Context(), n, address)
	if err != nil {
		return nil, err
	}
	id, ok := p.tunnels.add(&tunnel{user: sessionIn(r.Context()).who.Name, conn: conn})
	if !ok {
		_ = conn.Close()
		return nil, &problem{http.StatusTooManyRequests, "TooManyTunnels", "Too many calls are under way. Try again in a minute."}
	}
	return &newTunnel{id}, nil
}

// connect connects to an address at which the network's service responds, if this is open. Before that, nodes
// trust connections from their own machine more than others.
func (p *Portal) connect(ctx context.Context, n model.Network, address string) (net.Conn, error) {
	c, err := p.dial(ctx, n, address)
	if err != nil {
		return nil, err
	}
	unreachable := &problem{http.StatusBadGateway, "NodeUnreachable", "Cannot reach the node at " + address + ". Try again."}
	var service struct {
		Status string `json:"service_status"`
	}
	if resp, err := c.Do(ctx, client.Request{Path: "/node/network"}); err != nil || json.Unmarshal(resp.Body, &service) != nil {
		return nil, unreachable
	}
	if service.Status != "Open" {
		return nil, &problem{http.StatusConflict, "NotOpen", "The service is not open yet, so its application does not respond."}
	}
	dial := (&net.Dialer{Timeout: tunnelWait}).DialContext
	if n.IsAttached() { // another party has chosen the name, which may lead elsewhere by now
		dial = notify.Guard{Allowed: n.Desired.Attached.Addresses()}.Dial
	}
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, unreachable
	}
	return conn, nil
}

// exchange sends bytes to the node, and responds with the next ones from it, or with none after tunnelWait.
func (p *Portal) exchange(w http.ResponseWriter, r *http.Request) (*tunnelBytes, error) {
	t := p.tunnels.of(r)
	if t == nil {
		return nil, errNoTunnel
	}
	if !t.busy.TryLock() {
		return nil, &problem{http.StatusConflict, "TunnelBusy", "Another exchange uses this connection. Wait for its response."}
	}
	defer t.busy.Unlock()
	var in tunnelBytes
	if err := decode(w, r, bodyMax, &in); err != nil {
		return nil, invalidBody(err, `Invalid body. Send {"data": BASE64} with at most 10 MB.`)
	}
	// If these fail, so does the read. But a node that refuses a large request may have responded before.
	_, _ = t.conn.Write(in.Data)
	_ = t.conn.SetReadDeadline(time.Now().Add(tunnelWait))
	b := make([]byte, tunnelReadMax)
	size, err := t.conn.Read(b)
	return &tunnelBytes{Data: b[:size], Closed: err != nil && !errors.Is(err, os.ErrDeadlineExceeded)}, nil
}

func (p *Portal) closeTunnel(w http.ResponseWriter, r *http.Request) error {
	if p.tunnels.of(r) != nil {
		p.tunnels.close(r.PathValue("id"))
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// add returns the ID of a new tunnel, unless there are too many.
func (ts *tunnels) add(t *tunnel) (id string, ok bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	own := 0
	abandoned := ""
	for otherID, other := range ts.open {
		if other.user != t.user {
			continue
		}
		own++
		if other.isAbandoned() {
			abandoned = otherID
		}
	}
	if own >= tunnelsEachMax && abandoned != "" {
		ts.remove(abandoned)
		own--
	}
	if own >= tunnelsEachMax || len(ts.open) >= tunnelsMax {
		return "", false
	}
	if ts.open == nil {
		ts.open = map[string]*tunnel{}
	}
	id = rand.Text()
	t.used = time.Now()
	ts.open[id], t.end = t, time.AfterFunc(tunnelLife, func() { ts.close(id) })
	return id, true
}

// isAbandoned is for a page that was left during a call, and so could not close its tunnel. A few such pages would
// otherwise keep their user from the nodes for a minute.
func (t *tunnel) isAbandoned() bool {
	if time.Since(t.used) <= tunnelIdle {
		return false
	}
	idle := t.busy.TryLock() // a large upload can last longer
	if idle {
		t.busy.Unlock()
	}
	return idle
}

// of returns the tunnel that a request names, if it belongs to the request's user.
func (ts *tunnels) of(r *http.Request) *tunnel {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t := ts.open[r.PathValue("id")]; t != nil && t.user == sessionIn(r.Context()).who.Name {
		t.used = time.Now()
		return t
	}
	return nil
}

func (ts *tunnels) close(id string) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.remove(id)
}

// remove needs mu.
func (ts *tunnels) remove(id string) {
	if t := ts.open[id]; t != nil {
		t.end.Stop()
		_ = t.conn.Close()
		delete(ts.open, id)
	}
}
