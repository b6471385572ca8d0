package frontend

import (
	"context"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
)

// The headers with which a request chooses its timing.
const (
	waitHeader = "x-synod-wait"
	readHeader = "x-synod-consistency"
)

// forwardedHeader carries both headers of the client, and the follower's setting, to the primary.
const forwardedHeader = "x-synod-timing"

// earlySetting stands for Config.EarlyResponses in forwardedHeader.
const earlySetting = "early"

// wait says when the response to a write leaves.
type wait int

const (
	waitNone wait = iota // once the write is ordered
	waitCommitted
	waitReceipt
)

// timing is what a request's headers and the node's setting have chosen.
type timing struct {
	wait wait
	// isWaitAsked: the request itself asks for a commit. Then it also gets the status of the state that it has read.
	isWaitAsked bool
	// linearizable: a response without a write shows committed state, with every commit from before the request.
	linearizable bool
	// isLinearizableAsked: the request itself asks for that, so an endpoint that cannot do it refuses.
	isLinearizableAsked bool
	// isOfLastRelease: a follower of 0.6.0 has forwarded the request, and expects its own timing and statuses. Its ledger sends
	// the lines of a batch one by one, and tells the shipper after a status below 500 that nothing was written.
	isOfLastRelease bool
}

// readTiming sets the timing of the request.
func (x *execution) readTiming() error {
	early := x.server.cfg.EarlyResponses
	var t timing
	switch {
	case x.forwarded && x.req.Header.Has(forwardedHeader):
		early = restoreTiming(x.req)
	case x.forwarded && x.mount.isApplication():
		early, t.isOfLastRelease = true, true
	}
	switch v := x.req.Header.Get(waitHeader); v {
	case "":
		if !early && !x.mount.node {
			t.wait = waitCommitted
		}
	case "ordered":
	case "committed":
		t.wait, t.isWaitAsked = waitCommitted, true
	case "receipt":
		t.wait, t.isWaitAsked = waitReceipt, true
	default:
		return synod.Errorf(400, synod.CodeInvalidHeaderValue, "The header %s is %q: use committed, receipt or ordered.", waitHeader, v)
	}
	switch v := x.req.Header.Get(readHeader); v {
	case "":
		// The host owns the setting, so it does not count for a client that asks for a commit.
		t.linearizable = x.mount.isApplication() && (!early || t.isWaitAsked)
	case "local":
	case "linearizable":
		t.linearizable, t.isLinearizableAsked = true, true
	default:
		return synod.Errorf(400, synod.CodeInvalidHeaderValue, "The header %s is %q: use linearizable or local.", readHeader, v)
	}
	x.timing = t
	return nil
}

// hold overrules the earlier timing, for a handler that has forbidden it.
func (x *execution) hold(e *app.Endpoint) {
	x.wait = max(x.wait, waitCommitted)
	x.linearizable = x.linearizable || x.mount.isApplication() && readsTables(e)
}

// requestForPrimary returns the request as the primary gets it. A primary of 0.6.0 responds early by default, and
// refuses the values that it does not know. So the two public headers say what that primary has to do.
func (x *execution) requestForPrimary(e *app.Endpoint) *app.Request {
	req := *x.req
	req.Header = slices.Clone(req.Header)
	setting := ""
	if x.server.cfg.EarlyResponses {
		setting = earlySetting
	}
	req.Header.Set(forwardedHeader, req.Header.Get(waitHeader)+","+req.Header.Get(readHeader)+","+setting)
	setOrDelete(&req, waitHeader, [...]string{waitCommitted: "committed", waitReceipt: "receipt"}[x.wait])
	req.Header.Delete(readHeader)
	if x.linearizable && (e.Mode == app.ReadOnly || x.mount.node) {
		req.Header.Set(readHeader, "linearizable")
	}
	return &req
}

// restoreTiming undoes requestForPrimary, and returns the follower's setting.
func restoreTiming(req *app.Request) (early bool) {
	wait, rest, _ := strings.Cut(req.Header.Get(forwardedHeader), ",")
	read, setting, _ := strings.Cut(rest, ",")
	req.Header.Delete(forwardedHeader)
	setOrDelete(req, waitHeader, wait)
	setOrDelete(req, readHeader, read)
	return setting == earlySetting
}

func setOrDelete(req *app.Request, name, value string) {
	if value == "" {
		req.Header.Delete(name)
		return
	}
	req.Header.Set(name, value)
}

// whileWanted returns a context that ends after limit, or when the client leaves.
func (x *execution) whileWanted(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	if x.isBeforeBody {
		return ctx, cancel // a look at the connection would meet the body
	}
	watch := watchClient(x.session, cancel)
	return ctx, func() {
		watch.stop()
		cancel()
	}
}
