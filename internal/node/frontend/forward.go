package frontend

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/progress"
	"synod/internal/node/config"
	"synod/internal/node/httpd"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// forward sends the request to the primary and returns its response (CCF:
// src/node/rpc/frontend.h, forward; src/node/rpc/forwarder.h).
func (x *execution) forward(ctx context.Context, e *app.Endpoint) *app.Response {
	s := x.server
	x.turn.end() // this node is no longer primary
	x.leavePlace()
	itf := s.cfg.Interfaces[x.session.Interface]
	if itf.AppProtocol == config.AppHTTP2 {
		return failure(synod.Errorf(501, synod.CodeNotImplemented, "Request cannot be forwarded to primary on HTTP/2 interface."))
	}
	// If the session has not seen any response yet, its view will be the one in which the
	// primary runs the request. Finding the primary can take some time.
	asked := s.cfg.Replica.Role().View
	if x.sess.view != 0 {
		if resp := x.endLostSession(); resp != nil {
			return resp
		}
	}
	to, ok := s.cfg.Cluster.Primary()
	if !ok {
		s.routing.noPrimary.Add(1)
		return retryLater(synod.Errorf(503, synod.CodeInternalError,
			"RPC could not be forwarded to unknown primary. Nothing was executed: the nodes are electing a primary, or most of them are down. Retry the request."))
	}
	timeout := s.forwardTimeout(x.session.Interface)
	if x.mount.governs {
		timeout = max(timeout, governanceTimeoutMin)
	}
	request, err := encodeRequest(&forwardedRequest{
		iface: x.session.Interface, unsecured: s.cfg.Unsecured[x.session.Interface], sessionID: x.session.ID,
		view: x.sess.view, seen: x.sess.seen, timeout: timeout, req: x.requestForPrimary(e),
	})
	if err != nil {
		return failure(synod.Errorf(413, synod.CodeRequestBodyTooLarge, "%s", err))
	}
	if !x.mount.governs {
		// A small request weighs its part of the number, so one share bounds both limits.
		most := s.cfg.ForwardingBytes
		caller, weight := httpd.CallerOf(x.req), max(int64(len(request)), most/forwardingMax)
		if !s.routing.callers.Take(caller, weight, 0, most-most/othersPart) {
			return retryLater(tooManyPending())
		}
		defer s.routing.callers.Release(caller, weight)
	}
	if !s.routing.beginForward(len(request), x.mount.governs, &s.cfg) {
		return retryLater(tooManyPending())
	}
	defer s.routing.endForward(len(request))
	// The primary's own limit begins on arrival. A link without progress ends the call sooner.
	timeout += progress.TravelTime(len(request)).Truncate(time.Second)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	s.routing.forwarded.Add(1)
	watch := watchClient(x.session, cancel) // the primary learns of it, and ends its attempts
	response, err := s.cfg.Cluster.Forward(ctx, to, request)
	left := watch.stop()
	if left && err != nil {
		return &app.Response{Status: 504, Close: true}
	}
	if errors.Is(err, ErrUnreachable) {
		s.routing.unreachable.Add(1)
		return retryLater(synod.Errorf(503, synod.CodeInternalError, "Unable to establish channel to forward to primary."))
	}
	// From here on, the primary may have executed the request.
	x.sess.forwarding = true
	if err != nil {
		if x.sess.view == 0 {
			x.sess.view = asked
		}
		return x.timeoutResponse(ctx, to, timeout, err)
	}
	return x.adoptResponse(ctx, to, response)
}

// timeoutResponse returns the response if the result of a forwarded request is unknown. With CCF's timing, and for
// a client that has chosen its timing, that is CCF's 504 in plain text. Microsoft's SDKs would repeat a write after that.
func (x *execution) timeoutResponse(ctx context.Context, to synod.NodeID, timeout time.Duration, err error) *app.Response {
	x.server.routing.unanswered.Add(1)
	text := fmt.Sprintf("Request was forwarded to node %s, but no response was received after %dms", to, timeout.Milliseconds())
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		x.server.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, "no response to a forwarded request",
			slog.String("to", to.String()), slog.String("err", err.Error()))
		text = fmt.Sprintf("Request was forwarded to node %s, but no response was received: the connection ended", to)
	}
	mayWrite := x.req.Method != "GET" && x.req.Method != "HEAD"
	if mayWrite && x.wait == waitCommitted && !x.isWaitAsked {
		resp := failure(synod.Errorf(424, synod.CodeTransactionOutcomeUnknown,
			"%s. It may have been executed: look for its effect before you repeat it.", text))
		resp.Header.Set(statusHeader, string(synod.TxUnknown))
		return resp
	}
	resp := &app.Response{Status: 504, Body: []byte(text)}
	resp.Header.Set("content-type", "text/plain")
	return resp
}

// adoptResponse updates the session from the primary's response, and returns this response.
func (x *execution) adoptResponse(ctx context.Context, from synod.NodeID, response []byte) *app.Response {
	a, err := parseResponse(response)
	if err != nil {
		x.server.cfg.Logger.LogAttrs(ctx, slog.LevelError, "cannot read the response to a forwarded request",
			slog.String("from", from.String()), slog.String("err", err.Error()))
		return failure(synod.Errorf(500, synod.CodeInternalError,
			"Cannot read the response of node %s. The request may have been executed.", from))
	}
	if x.sess.view == 0 {
		x.sess.view = a.ran
	}
	if a.ran != 0 && a.ran != x.sess.view && !a.resp.Close {
		return x.inconsistentResponse(a.ran)
	}
	x.sess.noteSeen(a.seen)
	x.trace.adopted = true
	return withheldIfPending(a.resp)
}

// HandleForwarded responds to a request that another node has forwarded. The caller must have
// authenticated from. Only trusted nodes are accepted, because the client's certificate is
// taken from the request: a retired node still has its keys, and certificates are public.
// The endpoint is looked up and the client authenticated again. The other node's
// Cluster.Forward returns the result. Call ResponseSent with it once it was sent. ctx ends the
// work early; the request has the other node's timeout.
func (s *Server) HandleForwarded(ctx context.Context, from synod.NodeID, request []byte) []byte {
	r, refusal := s.admitForwarded(ctx, from, request)
	if refusal != nil {
		return s.holdResponse(&forwardedResponse{resp: refusal}, "GET", true)
	}
	defer s.routing.serving.Add(-1)
	unmarkOnce(r.req)
	priority := httpd.HasPriority(r.req.Path)
	work, ok := s.cfg.Budget.Begin(ctx, r.req, int64(len(request)))
	if !ok {
		return s.holdResponse(&forwardedResponse{resp: httpd.NoMemoryResponse()}, r.req.Method, priority)
	}
	x := execution{
		server: s, req: r.req, forwarded: true, from: from,
		session: &httpd.Session{ID: r.sessionID, Interface: r.iface, ClientCert: r.req.ClientCert, Account: s.responses, Work: work},
		sess:    &session{cache: s.forwardedCaches.of(from, r, s.cfg.UnknownTokenKey), view: r.view, seen: r.seen},
		// The way back takes a part of the time.
		waitLimit: max(r.timeout-r.timeout/10, time.Millisecond),
		arrived:   time.Now(),
	}
	resp := s.respond(ctx, x)
	work.End()
	x.session.Release()
	if resp.Stream != nil {
		resp = failure(synod.Errorf(501, synod.CodeNotImplemented, "A streamed response cannot be forwarded. Send the request to the primary."))
	}
	return s.holdResponse(&forwardedResponse{ran: x.sess.ran, seen: x.sess.seen, resp: resp}, r.req.Method, priority)
}

// admitForwarded reads a request of another node and counts it as being served. If it
// refuses the request, it returns the response.
func (s *Server) admitForwarded(ctx context.Context, from synod.NodeID, request []byte) (*forwardedRequest, *app.Response) {
	if resp := s.refuseUntrusted(from); resp != nil {
		return nil, resp
	}
	r, err := parseRequest(request)
	if err != nil {
		s.cfg.Logger.LogAttrs(ctx, slog.LevelError, "cannot read a forwarded request",
			slog.String("from", from.String()), slog.String("err", err.Error()))
		return nil, failure(synod.Errorf(500, synod.CodeInternalError,
			"The primary cannot read the forwarded request: %s.", err))
	}
	limit := int64(forwardedInFlightMax)
	if strings.HasPrefix(r.req.Path, governancePrefix+"/") {
		limit *= 2 // many requests to the application must not block members
	}
	if n := s.routing.serving.Add(1); n > limit {
		s.routing.serving.Add(-1)
		return nil, retryLater(tooManyPending())
	}
	s.routing.received.Add(1)
	return r, nil
}

// refuseUntrusted returns the response for a node that may not forward requests, or nil.
func (s *Server) refuseUntrusted(from synod.NodeID) *app.Response {
	if s.cfg.Cluster != nil && s.cfg.Cluster.Trusts(from) {
		return nil
	}
	s.routing.distrusted.Add(1)
	resp := retryLater(synod.Errorf(503, synod.CodeInvalidNodeState,
		"Node %s is not trusted, so the primary refuses its requests. Use another node.", from))
	resp.Close = true // so that the client connects to another node, which is trusted
	return resp
}

// refuseRetired checks the sender of a forwarded request again, after the last read of the state. The host
// can delay a request until after the rekey that follows its sender's retirement. tx may be nil.
func (x *execution) refuseRetired(tx *kv.Tx) *app.Response {
	if !x.forwarded {
		return nil
	}
	if tx != nil && tx.Written() {
		tx.Has(tables.Nodes, []byte(x.from)) // so the write conflicts with a retirement after this check
	}
	return x.server.refuseUntrusted(x.from)
}

// holdResponse reserves memory for a response to another node, until ResponseSent.
func (s *Server) holdResponse(a *forwardedResponse, method string, priority bool) []byte {
	response := encodeResponse(a)
	if s.responses.Reserve(int64(len(response)), 0, priority) {
		return response
	}
	a.resp = httpd.DroppedResponse(method, a.resp)
	response = encodeResponse(a)
	s.responses.Add(int64(len(response)))
	return response
}

// ResponseSent releases the memory of a result of HandleForwarded.
func (s *Server) ResponseSent(response []byte) { s.responses.Release(int64(len(response))) }
