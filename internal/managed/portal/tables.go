package portal

import (
	"context"
	"encoding/hex"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/managed/browse"
	"synod/internal/managed/model"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// reach says how much of the ledger an index has. While it is Reading, the next request continues.
type reach struct {
	First   synod.SeqNo `json:"first"`
	Last    synod.TxID  `json:"last"`
	At      synod.TxID  `json:"at"` // the response shows the state after this transaction
	Reading bool        `json:"reading"`
	Pruned  synod.SeqNo `json:"pruned,omitempty"`  // what applications wrote up to here is missing
	Stopped string      `json:"stopped,omitempty"` // why later transactions are missing

	// While it is Reading: the bytes of the complete ledger files, and an estimate. They are 0 if unknown.
	DoneBytes   int64 `json:"doneBytes,omitempty"`
	TotalBytes  int64 `json:"totalBytes,omitempty"`
	SecondsLeft int64 `json:"secondsLeft,omitempty"`
}

// browsing returns a handler that updates a network's index, and responds with a view of it.
func browsing[Out any](p *Portal, view func(*http.Request, model.Network, *browse.Index, reach) (*Out, error)) handler {
	return ofNetwork(p, func(_ http.ResponseWriter, r *http.Request, n model.Network) (out *Out, err error) {
		if p.c.Tables == nil || p.c.AskNode == nil {
			return nil, errNoSuchPage
		}
		err = p.c.Tables.With(r.Context(), serviceOf(n), func(x *browse.Index) error {
			more, err := p.updateIndex(r.Context(), n, x)
			first, last := x.Range()
			if err != nil && last.SeqNo == 0 {
				return unreadable(err)
			}
			known := reach{First: first.SeqNo, Last: last, Reading: more, Pruned: x.Pruned()}
			if s := x.Progress(); more && s.Done < s.Total {
				known.DoneBytes, known.TotalBytes, known.SecondsLeft = s.Done, s.Total, int64(math.Ceil(s.Left.Seconds()))
			}
			if err != nil { // what was read before is still true
				known.Stopped = err.Error()
			}
			if known.At, err = transactionIn(x, r.URL.Query().Get("at"), more); err != nil {
				return err
			}
			out, err = view(r, n, x, known)
			return err
		})
		return out, err
	})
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

// tablePage has the names of all tables, and a page of the rows of one.
type tablePage struct {
	reach
	Tables  []string     `json:"tables"`
	Rows    []browse.Row `json:"rows"`
	More    bool         `json:"more"`
	Earlier synod.SeqNo  `json:"earlier"` // the change of the table before this state; 0: none
	Later   synod.SeqNo  `json:"later"`
	Since   synod.SeqNo  `json:"since,omitempty"` // earlier states of the table are forgotten, so At is not before it
}

func (p *Portal) tableRows(r *http.Request, n model.Network, x *browse.Index, known reach) (out *tablePage, err error) {
	q := r.URL.Query()
	err = p.allowTable(r.Context(), n, q.Get("table"))
	if err != nil {
		return nil, err
	}
	since := x.Since(q.Get("table"))
	if known.At.SeqNo < since {
		known.At = x.TxID(since)
	}
	query := browse.Query{Table: q.Get("table"), At: known.At.SeqNo, Contains: []byte(q.Get("contains"))}
	// If that row is forgotten, so is the state of the earlier pages. The newer state then begins with its first row.
	query.After, _ = strconv.ParseInt(q.Get("after"), 10, 64) // 0 is the beginning
	if digits, ok := strings.CutPrefix(q.Get("contains"), "hex:"); ok {
		if b, err := hex.DecodeString(digits); err == nil {
			query.Contains = b
		}
	}
	out = &tablePage{reach: known, Since: since}
	if out.Tables, err = x.Names(r.Context(), query.At); err != nil {
		return nil, err
	}
	refusal := p.c.ARM.AllowData(r.Context(), sessionIn(r.Context()).who, actionRead, n)
	if refusal != nil { // the page would open the first of them
		out.Tables = slices.DeleteFunc(out.Tables, isOfApplication)
	}
	if out.Rows, out.More, err = x.Rows(r.Context(), query); err != nil {
		return nil, err
	}
	out.Earlier, out.Later, err = x.Around(r.Context(), query.Table, query.At)
	return out, err
}

// allowTable checks the right to read a table's rows.
func (p *Portal) allowTable(ctx context.Context, n model.Network, table string) error {
	if !strings.HasPrefix(table, tables.PublicPrefix) || !isOfApplication(table) { // the index has only public tables
		return nil
	}
	return p.allowData(ctx, n)
}

type rowWrites struct {
	reach
	Rows []browse.Row `json:"rows"`
}

func (p *Portal) rowHistory(r *http.Request, n model.Network, x *browse.Index, known reach) (*rowWrites, error) {
	row, _ := strconv.ParseInt(r.URL.Query().Get("row"), 10, 64) // no row has the ID 0
	table, err := x.TableOf(r.Context(), row)
	if err == nil {
		err = p.allowTable(r.Context(), n, table)
	}
	if err != nil {
		return nil, err
	}
	rows, err := x.History(r.Context(), row)
	return &rowWrites{known, rows}, err
}

type versionList struct {
	reach
	Versions []browse.Version `json:"versions"`
}

func versions(r *http.Request, _ model.Network, x *browse.Index, known reach) (*versionList, error) {
	all, err := x.Versions(r.Context())
	return &versionList{known, all}, err
}

type versionBundle struct {
	reach
	Bundle browse.Bundle `json:"bundle"`
}

func bundleAt(r *http.Request, _ model.Network, x *browse.Index, known reach) (*versionBundle, error) {
	bundle, err := x.Bundle(r.Context(), known.At.SeqNo)
	return &versionBundle{known, bundle}, err
}
