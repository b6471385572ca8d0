package portal

import (
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Links and event streams have no headers of their own, and browsers and proxies keep their addresses.
// So they bring a ticket instead of the session's key. A ticket counts only with the session's cookie.

const (
	// ticketLife is how long a ticket may be used to begin a download or an event stream.
	ticketLife = time.Minute
	// ticketUse separates tickets from the cookies that the same key seals.
	ticketUse = "ticket"
	// ticketPathMax bounds the request for a ticket, in bytes.
	ticketPathMax = 2 << 10
)

// ticket lets one session read one path.
type ticket struct {
	Session string    `json:"i"`
	Path    string    `json:"p"`
	Until   time.Time `json:"u"`
}

type ticketRequest struct {
	Path string `json:"path"`
}

type ticketAddress struct {
	Address string `json:"address"`
}

// makeTicket responds with an address that reads a path in the name of the session.
func (p *Portal) makeTicket(w http.ResponseWriter, r *http.Request) (*ticketAddress, error) {
	var in ticketRequest
	err := decode(w, r, ticketPathMax, &in)
	path, escapeErr := url.PathUnescape(in.Path)
	if err != nil || escapeErr != nil || !strings.HasPrefix(in.Path, "/portal/v1/") || strings.ContainsAny(in.Path, "?#") {
		return nil, invalidBody(err, "Invalid request body. Send a JSON object with a path below /portal/v1/, without a query.")
	}
	t := ticket{Session: sessionIn(r.Context()).ID, Path: path, Until: p.c.Now().Add(ticketLife)}
	return &ticketAddress{in.Path + "?ticket=" + p.sealed(ticketUse, t)}, nil
}

// hasTicket reports whether a request is the one for which a session has got a ticket.
func (p *Portal) hasTicket(r *http.Request, s session) bool {
	var t ticket
	text, ok := strings.CutPrefix(r.URL.RawQuery, "ticket=") // and no other parameter
	return ok && r.Method == http.MethodGet && p.unseal(ticketUse, text, &t) &&
		t.Session == s.ID && t.Path == r.URL.Path && p.c.Now().Before(t.Until)
}
