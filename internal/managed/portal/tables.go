package portal

import (
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/managed/browse"
	"synod/internal/managed/model"
	"synod/internal/store/ledger"
)

// applicationRoutes adds what the pages about an application need.
func (p *Portal) applicationRoutes() {
	const at = " /portal/v1/networks/{name}/"
	p.mux.HandleFunc("GET"+at+"tables", p.signedIn(p.browsing(tableRows)))
	p.mux.HandleFunc("GET"+at+"tables/history", p.signedIn(p.browsing(rowHistory)))
	p.mux.HandleFunc("GET"+at+"versions", p.signedIn(p.browsing(versions)))
	p.mux.HandleFunc("GET"+at+"versions/bundle", p.signedIn(p.browsing(bundleAt)))
	p.mux.HandleFunc("GET"+at+"requests", p.signedIn(p.requests))
	p.mux.HandleFunc("POST"+at+"tunnels", p.signedIn(p.openTunnel))
	p.mux.HandleFunc("POST"+at+"tunnels/{id}", p.signedIn(p.exchange))
	p.mux.HandleFunc("DELETE"+at+"tunnels/{id}", p.signedIn(p.closeTunnel))
}

// indexView adds to out what a request wants to know of the state after a transaction.
type indexView func(r *http.Request, x *browse.Index, at synod.SeqNo, out map[string]any) error

// browsing returns a handler that updates a network's index, and answers with a view of it. The answer also
// says how far the index reaches. While it is "reading", the next request continues.
func (p *Portal) browsing(view indexView) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		n, err := p.named(r.Context(), r.PathValue("name"))
		if err != nil {
			return err
		}
		if p.c.Tables == nil || p.c.AskNode == nil {
			return errNoSuchPage
		}
		out := map[string]any{}
		err = p.c.Tables.With(r.Context(), serviceOf(n), func(x *browse.Index) error {
			more, err := p.updateIndex(r.Context(), n, x)
			first, last := x.Range()
			if err != nil && last.SeqNo == 0 {
				return unreadable(err)
			}
			if err != nil { // what was read before is still true
				out["stopped"] = err.Error()
			}
			at, err := transactionIn(x, r.URL.Query().Get("at"), more)
			if err != nil {
				return err
			}
			out["first"], out["last"], out["at"], out["reading"] = first.SeqNo, last, at, more
			return view(r, x, at.SeqNo, out)
		})
		if err != nil {
			return err
		}
		return answer(w, out)
	}
}

func (p *Portal) updateIndex(ctx context.Context, n model.Network, x *browse.Index) (more bool, err error) {
	files, err := p.ledgerOf(ctx, n, func(ledger.Name) bool { return false })
	if err != nil {
		return false, err
	}
	return x.Update(ctx, files, func(ctx context.Context, since synod.SeqNo) ([]byte, error) {
		address, err := addressOf(n, "primary")
		if err != nil {
			return nil, err
		}
		return p.askNode(ctx, n, address, fmt.Sprintf("/node/ledger_entries?since=%d", since))
	}, time.Now().Add(indexWait))
}

// transactionIn returns the transaction that a text names by its ID or its sequence number. It returns the
// last one of the index for "", and for one that the index is still going to read.
func transactionIn(x *browse.Index, text string, reading bool) (synod.TxID, error) {
	first, last := x.Range()
	if text = strings.TrimSpace(text); text == "" {
		return last, nil
	}
	wanted, err := synod.ParseTxID(text)
	if seqno, notNumber := strconv.ParseUint(text, 10, 63); notNumber == nil {
		wanted, err = synod.TxID{SeqNo: synod.SeqNo(seqno)}, nil
	}
	switch found := x.TxID(wanted.SeqNo); {
	case err != nil:
		return last, &problem{http.StatusBadRequest, "InvalidInput", fmt.Sprintf("Invalid transaction: %.40q. Use an ID such as 2.15, or a number such as 15.", text)}
	case reading && wanted.SeqNo > last.SeqNo:
		return last, nil
	case found.SeqNo == 0:
		return last, &problem{http.StatusNotFound, "NoEntry", fmt.Sprintf("No transaction %s. Choose one from %s to %s.", text, first, last)}
	case wanted.View != 0 && wanted != found:
		return last, &problem{http.StatusNotFound, "NoEntry", fmt.Sprintf("Transaction %s was not committed. The ledger has %s in its place.", text, found)}
	default:
		return found, nil
	}
}

// tableRows has the names of all tables, and a page of the rows of one.
func tableRows(r *http.Request, x *browse.Index, at synod.SeqNo, out map[string]any) (err error) {
	q := r.URL.Query()
	if end := x.End(q.Get("table")); end.SeqNo < at {
		at, out["at"], out["last"], out["stopped"] = end.SeqNo, end, end, browse.ErrFull.Error()
	}
	query := browse.Query{Table: q.Get("table"), At: at, Contains: []byte(q.Get("contains"))}
	query.After, _ = strconv.ParseInt(q.Get("after"), 10, 64) // 0 is the beginning
	if digits, ok := strings.CutPrefix(q.Get("contains"), "hex:"); ok {
		if b, err := hex.DecodeString(digits); err == nil {
			query.Contains = b
		}
	}
	if out["tables"], err = x.Names(r.Context(), at); err != nil {
		return err
	}
	if out["rows"], out["more"], err = x.Rows(r.Context(), query); err != nil {
		return err
	}
	out["earlier"], out["later"], err = x.Around(r.Context(), query.Table, at)
	return err
}

func rowHistory(r *http.Request, x *browse.Index, _ synod.SeqNo, out map[string]any) (err error) {
	row, _ := strconv.ParseInt(r.URL.Query().Get("row"), 10, 64) // no row has the ID 0
	out["rows"], err = x.History(r.Context(), row)
	return err
}

func versions(r *http.Request, x *browse.Index, _ synod.SeqNo, out map[string]any) (err error) {
	out["versions"], err = x.Versions(r.Context())
	return err
}

func bundleAt(r *http.Request, x *browse.Index, at synod.SeqNo, out map[string]any) (err error) {
	out["bundle"], err = x.Bundle(r.Context(), at)
	return err
}
