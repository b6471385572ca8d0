package portal

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/holders"
	"synod/internal/base/oldest"
	"synod/internal/managed/model"
)

// The way through to the nodes.
const (
	// bodyMax bounds what passes through, in bytes.
	bodyMax = 10 << 20
	// nodeSegments are those of /portal/v1/networks/{name}/node/{which}/ before what passes.
	nodeSegments = 7
	// connsMax bounds the clients that are kept.
	connsMax = 256
)

// headerAbsent on a request says that a 404 of the node is a response like any
// other, such as that a member has not voted: it becomes 204, which browsers do
// not report as a fault.
const headerAbsent = "X-Synod-Absent"

// conn is a client of one node, or of the endpoint, that trusts one service.
type conn struct {
	client *client.Client
	cert   string
}

// passed are the paths that pass. What an application returns is private to
// its users: it does not pass by itself.
var (
	passedGET = regexp.MustCompile(`^(gov|node)/[A-Za-z0-9_.~:/%-]+$|^app/(receipt|tx|commit|api)$`)
	// passedPOST are what members sign; the signature says who they are.
	passedPOST = regexp.MustCompile(`^gov/[A-Za-z0-9_.~:/%-]+$`)
)

// node passes a request to a node of a network: any, the primary, or one by its
// ID. No cookie or token goes with it, and a right of ours only in holdersFor.
func (p *Portal) node(w http.ResponseWriter, r *http.Request) error {
	n, err := p.named(r.Context(), r.PathValue("name"))
	if err != nil {
		return err
	}
	// As it was sent: what is escaped in a segment stays in that segment.
	path := strings.SplitN(r.URL.EscapedPath(), "/", nodeSegments+1)[nodeSegments]
	get := r.Method == http.MethodGet && passedGET.MatchString(path)
	post := r.Method == http.MethodPost && passedPOST.MatchString(path) && r.Header.Get("Content-Type") == "application/cose"
	if strings.Contains(path, "..") || !get && !post {
		return &problem{http.StatusForbidden, "NotPassed", "Request not forwarded. The portal forwards reads of /gov and /node, and signed requests to /gov."}
	}
	if get {
		list := p.holdersFor(r, n, path)
		if list != nil {
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.Write(list) //nolint:gosec // it is sent as JSON, with nosniff
			return nil
		}
		_, err := p.pass(w, r, n, client.Request{Method: r.Method, Path: "/" + path, Header: http.Header{}})
		return err
	}
	result, err := p.passSigned(w, r, n, path)
	p.auditSigned(r.Context(), n, path, result, err)
	return err
}

// holdersFor responds to a member's page that asks who has access to a recovering service. Nodes show a ledger's users only
// to members, and a page has no connection of its own until the service is open. So the operator member asks.
// For other requests, and after a failure, the result is nil: the page then gets what anybody gets.
func (p *Portal) holdersFor(r *http.Request, n model.Network, path string) []byte {
	if path != "node/founding" || r.URL.RawQuery != "rows="+holders.Group || p.c.AskNode == nil || n.IsAttached() {
		return nil
	}
	refusal := p.allow(r.Context(), model.Govern, actionGovern, n.ID.ResourceID())
	address, err := addressOf(n, r.PathValue("which"))
	if refusal != nil || err != nil {
		return nil
	}
	body, err := p.c.AskNode(r.Context(), n, address, "/"+path+"?"+r.URL.RawQuery)
	if err != nil {
		return nil
	}
	who := sessionIn(r.Context()).who
	refusal = p.c.ARM.AllowData(r.Context(), who, actionRead, n)
	// Before a restored network is open, only its nodes know its members.
	if refusal != nil && !listsMember(body, model.MemberIDOf(who.Name)) {
		return nil
	}
	return body
}

// listsMember reports whether a node's list of holders has a member.
func listsMember(body []byte, id string) bool {
	var answer struct {
		Holders holders.List `json:"holders"`
	}
	err := json.Unmarshal(body, &answer)
	_, isListed := answer.Holders.Members[id]
	return err == nil && isListed
}

// passSigned passes what a member has signed, for those who may bring it.
func (p *Portal) passSigned(w http.ResponseWriter, r *http.Request, n model.Network, path string) (result string, err error) {
	if err := p.c.ARM.CountWrite(w, sessionIn(r.Context()).who); err != nil {
		return "", err
	}
	if err := p.allow(r.Context(), model.Govern, actionGovern, n.ID.ResourceID()); err != nil {
		return "", err
	}
	out := client.Request{Method: r.Method, Path: "/" + path, Header: http.Header{"Content-Type": {"application/cose"}}}
	if out.Body, err = io.ReadAll(http.MaxBytesReader(w, r.Body, bodyMax)); err != nil {
		return "", &problem{http.StatusRequestEntityTooLarge, "TooLarge", "Message too large: the limit is 10 MB."}
	}
	return p.pass(w, r, n, out)
}

// rereadsMax is how often a read is sent again after an election.
const rereadsMax = 16

// pass sends a request to the node that r names and responds with its response. The
// result is the node's status and, of a refusal, its code.
func (p *Portal) pass(w http.ResponseWriter, r *http.Request, n model.Network, out client.Request) (result string, err error) {
	address, err := addressOf(n, r.PathValue("which"))
	if err != nil {
		return "", err
	}
	c, err := p.dial(r.Context(), n, address)
	if err != nil {
		return "", err
	}
	if r.URL.RawQuery != "" {
		out.Path += "?" + r.URL.RawQuery
	}
	resp, err := c.Do(r.Context(), out)
	var refused *synod.Error
	// After an election, a node refuses the next request on each old connection, and closes it.
	for i := 0; i < rereadsMax && out.Method == http.MethodGet && errors.As(err, &refused) && refused.Code == synod.CodeSessionConsistencyLost; i++ {
		refused = nil
		resp, err = c.Do(r.Context(), out)
	}
	if unanswered := new(client.UnansweredError); out.Method == http.MethodPost && errors.As(err, &unanswered) {
		return "", &problem{http.StatusGatewayTimeout, "NotAnswered", "The node at " + address + " did not respond. The service may have processed the message. Check the result before you send it again."}
	}
	old, isOld := errors.AsType[*oldest.Error](err)
	if isOld {
		return "", &problem{http.StatusConflict, "NodeTooOld", "Nothing was sent: " + old.Error() + ". To go on, " + oldest.Advice + "."}
	}
	if err != nil && !errors.As(err, &refused) || resp == nil {
		return "", &problem{http.StatusBadGateway, "NodeUnreachable", "Cannot reach the node at " + address + ": it does not respond, or it belongs to another service."}
	}
	result = strconv.Itoa(resp.Status)
	if refused != nil && refused.Code != "" {
		result += " " + refused.Code
	}
	for _, name := range []string{"Content-Type", "X-Ms-Ccf-Transaction-Id", "Retry-After", "Date"} {
		if v := resp.Header.Get(name); v != "" {
			w.Header().Set(name, v)
		}
	}
	w.Header().Set("X-Synod-Node", address)
	w.Header().Set("X-Synod-Observed-At", p.c.Now().UTC().Format(time.RFC3339Nano))
	if resp.Status == http.StatusNotFound && r.Header.Get(headerAbsent) != "" {
		w.WriteHeader(http.StatusNoContent)
		return result, nil
	}
	w.WriteHeader(resp.Status)
	_, _ = w.Write(resp.Body)
	return result, nil
}

// addressOf is where a node of the network listens.
func addressOf(n model.Network, which string) (string, error) {
	anyNode, primary := "", ""
	for _, s := range n.Status.Nodes {
		if s.NodeID == which && which != "" && s.Address != "" {
			return s.Address, nil
		}
		if s.Address == "" || s.Health != model.HealthOk {
			continue
		}
		if anyNode == "" || s.Role != model.RolePending {
			anyNode = s.Address
		}
		if s.Role == model.RolePrimary {
			primary = s.Address
		}
	}
	primary = cmp.Or(primary, anyNode) // it knows the primary
	switch {
	case which != "any" && which != "primary":
		return "", &problem{http.StatusNotFound, "NodeNotFound", "The network has no node " + strconv.Quote(which) + "."}
	case primary == "":
		return "", &problem{http.StatusServiceUnavailable, "NoNode", "No node of this network responds."}
	case which == "primary":
		return primary, nil
	}
	return anyNode, nil
}

// dial is a client for an address that trusts the network's present service and
// nobody else.
func (p *Portal) dial(ctx context.Context, n model.Network, address string) (*client.Client, error) {
	cert := n.Status.ServiceCertificate
	if cert == "" {
		return nil, &problem{http.StatusServiceUnavailable, "NoService", "The service of this network is not available yet."}
	}
	options := []client.Option{client.WithServiceCertificate([]byte(cert)), client.WithRetries(1)}
	if p.c.Polling != nil {
		options = append(options, p.c.Polling(ctx)...)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	key := n.ID.Key() + " " + address
	if c := p.conns[key]; c != nil && c.cert == cert {
		return c.client, nil
	}
	c, err := client.Dial("https://"+address, append(options, client.WithoutProxy())...)
	if err != nil {
		return nil, err
	}
	for old := range p.conns {
		if len(p.conns) < connsMax {
			break
		}
		p.conns[old].client.Close()
		delete(p.conns, old)
	}
	p.conns[key] = &conn{c, cert}
	return c, nil
}
