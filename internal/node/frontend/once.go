package frontend

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/node/idempotency"
)

// onceMark begins the x-synod-wait of a forwarded write whose client will repeat it. A primary of
// 0.1.0 or 0.2.0 would ignore its key, but refuses this value, and quotes it.
const onceMark = "synod-once:"

// forwardOnce is forward, but keeps a write that must run once from a primary that knows no keys.
func (x *execution) forwardOnce(ctx context.Context, e *app.Endpoint) *app.Response {
	req := x.req
	if x.mount.node || x.mount.governs || e.Mode != app.ReadWrite || !req.Header.Has(idempotency.RetryHeader) {
		return x.forward(ctx)
	}
	marked := *req
	marked.Header = slices.Clone(req.Header)
	marked.Header.Set(waitHeader, onceMark+req.Header.Get(waitHeader))
	x.req = &marked
	resp := x.forward(ctx)
	x.req = req
	if resp.Status == 400 && !resp.Header.Has(txHeader) && bytes.Contains(resp.Body, []byte(onceMark)) {
		return retryLater(synod.Errorf(503, synod.CodeNodeCannotHandleRequest,
			"Nothing was written: the primary is of an older release, which ignores Idempotency-Key. Retry after its upgrade."))
	}
	return resp
}

// unmarkOnce gives a forwarded request the header that its client has sent.
func unmarkOnce(req *app.Request) {
	switch value, marked := strings.CutPrefix(req.Header.Get(waitHeader), onceMark); {
	case marked && value == "":
		req.Header.Delete(waitHeader)
	case marked:
		req.Header.Set(waitHeader, value)
	}
}
