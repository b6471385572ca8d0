package fakeledger

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"synod"
	"synod/receipt"
)

// ServeHTTP responds as an honest node. /app/write claims its body, and /app/read writes nothing.
func (l *Ledger) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	seqno := func(text string) synod.SeqNo {
		n, _ := strconv.ParseUint(text, 10, 64)
		return synod.SeqNo(n)
	}
	query, h := r.URL.Query(), w.Header()
	switch path := r.URL.Path; {
	case l.ID.Evidence[path] != nil:
		reply(w, 200, l.ID.Evidence[path])
	case path == "/gov/service/successions":
		reply(w, 200, string(l.Successions()))
	case path == "/gov/service/members":
		reply(w, 200, string(l.memberList()))
	case path == "/gov/service/info":
		reply(w, 200, serviceInfo)
	case path == "/node/root":
		root := l.Newest()
		reply(w, 200, object{"root": root, "proof": l.Proof(min(seqno(query.Get("since")), root.TxID.SeqNo), root.TxID.SeqNo)})
	case path == "/node/consistency" && seqno(query.Get("to")) > l.Newest().TxID.SeqNo:
		h.Set("retry-after", "1")
		reply(w, 503, "behind")
	case path == "/node/consistency":
		to := seqno(query.Get("to"))
		body := object{"proof": l.Proof(seqno(query.Get("from")), to)}
		if query.Has("also") {
			var also []receipt.ConsistencyProof
			for size := range strings.SplitSeq(query.Get("also"), ",") {
				also = append(also, l.Proof(seqno(size), to))
			}
			body["also"] = also
		}
		reply(w, 200, body)
	case path == "/node/receipt/cose":
		reply(w, 200, string(l.Receipt(sure(synod.ParseTxID(query.Get("transaction_id"))).SeqNo)))
	case path == "/app/read":
		h.Set("x-ms-ccf-transaction-id", l.Newest().TxID.String())
		h.Set("x-synod-status", "Committed")
		h.Set("x-synod-wrote", "nothing")
		reply(w, 200, "7")
	case path == "/app/write":
		body, _ := io.ReadAll(r.Body)
		id, replayed := l.write(r.Header.Get("idempotency-key"), body)
		var proof []byte
		for _, hash := range l.Proof(seqno(r.Header.Get("x-synod-since")), id.SeqNo+1) {
			proof = append(proof, hash[:]...)
		}
		h.Set("x-ms-ccf-transaction-id", id.String())
		h.Set("x-synod-status", "Committed")
		h.Set("x-synod-replayed", fmt.Sprint(replayed))
		h.Set("x-synod-cose-receipt", base64.StdEncoding.EncodeToString(l.Receipt(id.SeqNo)))
		h.Set("x-synod-consistency-proof", base64.StdEncoding.EncodeToString(proof))
		reply(w, 200, "true")
	default:
		reply(w, 404, synod.Errorf(404, synod.CodeResourceNotFound, "refused"))
	}
}

func reply(w http.ResponseWriter, status int, body any) {
	text, ok := body.(string)
	if !ok {
		text = string(sure(json.Marshal(body)))
	}
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text)
}
