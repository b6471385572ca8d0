package frontend

import (
	"context"
	"encoding/base64"
	"log/slog"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/consensus"
)

// The headers with which a client verifies a write without another request.
const (
	sinceHeader       = "x-synod-since" // size of the client's newest signed root; 0 if it has none
	coseReceiptHeader = "x-synod-cose-receipt"
	consistencyHeader = "x-synod-consistency-proof"
)

// sinceWanted reads the header x-synod-since. ok is false without the header.
func sinceWanted(req *app.Request) (since synod.SeqNo, ok bool, err error) {
	v := req.Header.Get(sinceHeader)
	if v == "" {
		return 0, false, nil
	}
	size, err := strconv.ParseUint(v, 10, 64)
	if err != nil {
		return 0, false, synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"The header %s is %.40q: use the seqno of your newest signed root, or 0.", sinceHeader, v)
	}
	return synod.SeqNo(size), true, nil
}

// wantsProofs reports whether addProofs has work to do, and so needs the replica's proof.
func (x *execution) wantsProofs() bool {
	_, ok, _ := sinceWanted(x.req) // checkHeaders has refused a bad value
	return ok && x.wait != waitNone && x.server.cfg.Proofs != nil
}

// addProofs adds the COSE receipt of a committed write, and the proof between its root and the
// client's. proof may be nil. What the node does not have at hand is left out: the client then asks for it.
func (x *execution) addProofs(ctx context.Context, resp *app.Response, id synod.TxID, proof *consensus.Proof) {
	if !x.wantsProofs() {
		return
	}
	since, _, _ := sinceWanted(x.req)
	receipt, consistency, err := x.server.cfg.Proofs(id, proof, since)
	if err != nil {
		x.server.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "failed to create a receipt", slog.String("tx", id.String()), slog.String("err", err.Error()))
		return
	}
	if len(receipt) > 0 {
		resp.Header.Set(coseReceiptHeader, base64.StdEncoding.EncodeToString(receipt))
	}
	if len(consistency) > 0 {
		hashes := make([]byte, 0, len(consistency)*len(consistency[0]))
		for i := range consistency {
			hashes = append(hashes, consistency[i][:]...)
		}
		resp.Header.Set(consistencyHeader, base64.StdEncoding.EncodeToString(hashes))
	}
}
