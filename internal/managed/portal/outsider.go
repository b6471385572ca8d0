package portal

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/net/transport"
	"synod/internal/verify/audit"
)

// A page cannot reach a node, so the server collects the record of an audit for it. The address in
// the request only selects one of the server's networks, and the node gets no credentials.
const (
	// recordWait bounds the time in which a node reads its ledger.
	recordWait = time.Minute
	// recordKept is how long a result is repeated, also an error: it is the limit on the rate.
	recordKept = time.Minute
	// recordsMax is the number of results that are kept at once, and recordMax the size of one, in bytes.
	recordsMax = 8
	recordMax  = 16 << 20
)

var (
	errNotAudited = &problem{http.StatusNotFound, "NotAudited", "This managed service shows you no network with this address. Make a record on the command line, and choose its file."}
	errAuditBusy  = &problem{http.StatusTooManyRequests, "TooManyRequests", "The managed service is busy with other audits. Try again in a minute."}
)

// records has the recent results.
type records struct {
	collecting sync.Mutex // one at a time

	mu   sync.Mutex
	kept map[string]record // guarded by mu: by network key
}

type record struct {
	json  []byte
	err   error
	until time.Time
}

// auditRecord responds with what a network's own address serves to everyone.
func (p *Portal) auditRecord(w http.ResponseWriter, r *http.Request) error {
	want := strings.TrimRight(strings.TrimSpace(r.URL.Query().Get("address")), "/")
	all, err := p.c.Store.Networks(r.Context(), model.Filter{})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(n model.Network) bool {
		isWanted := func(uri string) bool { return strings.EqualFold(strings.TrimRight(uri, "/"), want) }
		return want != "" && !n.Desired.Deleted && (isWanted(n.Status.AppURI) || isWanted(n.Status.PortURI))
	})
	if i < 0 || !p.mayAudit(r, all[i]) {
		return errNotAudited
	}
	rec := p.recordOf(r.Context(), all[i])
	if rec.err != nil {
		return rec.err
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(rec.json)
	return nil
}

// mayAudit reports whether a caller may see a network's public part. A firewall may hide a network
// from people who reach the portal, so the operator decides, unless both are on the caller's machine.
func (p *Portal) mayAudit(r *http.Request, n model.Network) bool {
	if p.c.PublicAudits {
		return true
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	proxied := r.Header.Get("Forwarded") != "" || r.Header.Get("X-Forwarded-For") != ""
	if from.Addr().IsLoopback() && !proxied && armclient.IsLoopback(p.c.URL) && armclient.IsLoopback("https://"+r.Host) {
		return true
	}
	s, err := p.sessionOf(r)
	return err == nil && p.c.ARM.Allow(r.Context(), s.who, model.Read, actionRead, n.ID.ResourceID()) == nil
}

// recordOf returns a recent result, or collects one.
func (p *Portal) recordOf(ctx context.Context, n model.Network) record {
	s, key := &p.records, n.ID.Key()+" "+n.Status.ServiceCertificate
	if rec, ok := s.recent(key, p.c.Now()); ok {
		return rec
	}
	if !s.collecting.TryLock() {
		return record{err: errAuditBusy}
	}
	defer s.collecting.Unlock()
	if rec, ok := s.recent(key, p.c.Now()); ok {
		return rec
	}
	// A caller that leaves must not spoil the result for the next.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordWait)
	defer cancel()
	var rec record
	if rec.json, rec.err = collectRecord(ctx, n); rec.err != nil {
		p.c.Logger.DebugContext(ctx, "cannot collect the record of an audit", "network", n.ID.Name, "error", rec.err)
		rec.err = &problem{http.StatusBadGateway, "NodeUnreachable", "No node of this network responds."}
	} else if len(rec.json) > recordMax {
		rec = record{err: &problem{http.StatusBadGateway, "TooLarge", "The record has more than 16 MiB. Make it on the command line, and choose its file."}}
	}
	rec.until = p.c.Now().Add(recordKept)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.kept[key] = rec
	return rec
}

// recent returns the kept result, or a refusal if there is no room for another.
func (s *records) recent(key string, now time.Time) (record, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for old, rec := range s.kept {
		if !now.Before(rec.until) {
			delete(s.kept, old)
		}
	}
	rec, ok := s.kept[key]
	if !ok && len(s.kept) >= recordsMax {
		return record{err: errAuditBusy}, true
	}
	return rec, ok
}

// collectRecord asks the interface of one node to which the network's address leads.
func collectRecord(ctx context.Context, n model.Network) ([]byte, error) {
	address, err := addressOf(n, "any")
	if err != nil {
		return nil, err
	}
	service, err := identity.ParseCertPEM([]byte(n.Status.ServiceCertificate))
	if err != nil {
		return nil, err
	}
	node := &anonymousNode{address: address, web: transport.Direct(transport.Pinned(service))}
	defer node.web.CloseIdleConnections()
	rec, err := audit.Collect(ctx, node, n.Status.AppURI)
	if err != nil {
		return nil, err
	}
	rec.NoHistory = strings.ReplaceAll(rec.NoHistory, address, "the node")
	return json.Marshal(rec)
}

// anonymousNode is an audit.Node. It follows no redirects.
type anonymousNode struct {
	address string
	web     *http.Transport
	peer    []byte
}

func (n *anonymousNode) Open(ctx context.Context, path string) (int, io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+n.address+path, http.NoBody)
	if err != nil {
		return 0, nil, err
	}
	resp, err := n.web.RoundTrip(req)
	if err != nil {
		return 0, nil, err
	}
	n.peer = resp.TLS.PeerCertificates[0].Raw
	return resp.StatusCode, resp.Body, nil
}

func (n *anonymousNode) Certificate() []byte { return n.peer }
