package portal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/http"
	"slices"
	"strconv"

	"synod"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/verify/report"
)

// ledgerRowsMax is how many entries of a ledger one response has.
const ledgerRowsMax = 200

// ledgerRow is one entry in a list of them.
type ledgerRow struct {
	TxID      synod.TxID `json:"tx"`
	SizeBytes int        `json:"size"`
	Private   int        `json:"private"` // bytes that only the service can read
	Signature bool       `json:"sig"`
	Tables    []string   `json:"tables"`
}

// chunkOf describes a ledger file.
func chunkOf(f nodefiles.File) ledger.Chunk {
	n, _ := ledger.ParseName(f.Name)
	return ledger.Chunk{File: f.Name, First: n.Start, Last: n.End, SizeBytes: f.SizeBytes, Committed: n.Committed, Recovery: n.Recovery, Pruned: n.Pruned}
}

type ledgerPage struct {
	Chunks []ledger.Chunk `json:"chunks"`
	Rows   []ledgerRow    `json:"rows"`
}

// ledger lists entries, newest first, before a sequence number, and the chunks
// that there are. It judges nothing: verification is the browser's.
func (p *Portal) ledger(_ http.ResponseWriter, r *http.Request, n model.Network) (*ledgerPage, error) {
	before, _ := strconv.ParseUint(r.URL.Query().Get("before"), 10, 63) // 0 is the end
	wanted := func(ledger.Name) bool { return false }
	if before > 1 {
		wanted = has(synod.SeqNo(before - 1))
	}
	files, err := p.ledgerOf(r.Context(), n, wanted)
	if err != nil {
		return nil, err
	}
	rows, chunks := []ledgerRow{}, make([]ledger.Chunk, len(files))
	for i, f := range files {
		chunks[i] = chunkOf(f)
	}
	for i, c := range slices.Backward(chunks) {
		if len(rows) >= ledgerRowsMax {
			break
		}
		if before != 0 && uint64(c.First) >= before {
			continue
		}
		more, err := p.lastRows(r.Context(), n, files[i], synod.SeqNo(before), ledgerRowsMax-len(rows))
		if errors.Is(err, fs.ErrNotExist) {
			continue // renamed in between
		}
		if err != nil {
			return nil, unreadable(err)
		}
		rows = append(rows, more...)
	}
	return &ledgerPage{Chunks: chunks, Rows: rows}, nil
}

// lastRows lists the last count entries of a file before an entry, newest first. A pruned file has fewer than its
// numbers suggest, and a page that left some out would skip them. So it reads ever larger parts of such a file.
func (p *Portal) lastRows(ctx context.Context, n model.Network, f nodefiles.File, before synod.SeqNo, count int) ([]ledgerRow, error) {
	c := chunkOf(f)
	for span := count; ; span *= 4 {
		rows, err := rowsOf(p.entriesOf(ctx, n, f, before, span))
		isWhole := synod.SeqNo(span) > c.Last-c.First || span > prunedSpanMax //nolint:gosec // positive
		if err != nil || c.Pruned == 0 || len(rows) >= count || isWhole {
			return rows[:min(len(rows), count)], err
		}
	}
}

// prunedSpanMax ends that search in a file whose name is absurd.
const prunedSpanMax = 1 << 28

// rowsOf lists entries, newest first. What is torn or being written ends the list.
func rowsOf(entries iter.Seq2[ledger.Placed, error]) ([]ledgerRow, error) {
	var rows []ledgerRow
	for e, err := range entries {
		if errors.As(err, new(*ledger.CorruptError)) {
			break
		}
		if err != nil {
			return nil, err
		}
		row := ledgerRow{TxID: e.TxID, SizeBytes: len(e.Raw), Private: len(e.Cipher), Signature: e.IsSignature(), Tables: []string{}}
		if maps, err := kv.DecodeDomain(e.PublicMaps, true); err == nil {
			for _, m := range maps {
				row.Tables = append(row.Tables, report.Printable([]byte(m.Name)))
			}
		}
		rows = append(rows, row)
	}
	slices.Reverse(rows)
	return rows, nil
}

// ledgerEntry shows one entry as `synod ledger show -o json` does.
func (p *Portal) ledgerEntry(_ http.ResponseWriter, r *http.Request, n model.Network) (*report.Entry, error) {
	seqno, err := strconv.ParseUint(r.PathValue("seqno"), 10, 63)
	if err != nil || seqno == 0 {
		return nil, &problem{http.StatusBadRequest, "InvalidInput", "Invalid sequence number: " + strconv.Quote(r.PathValue("seqno")) + ". Use a number from 1."}
	}
	files, err := p.ledgerOf(r.Context(), n, has(synod.SeqNo(seqno)))
	if err != nil {
		return nil, err
	}
	e, file, offset, err := p.findEntry(r.Context(), n, files, synod.SeqNo(seqno))
	if errors.Is(err, errPrunedEntry) {
		return nil, &problem{http.StatusGone, synod.CodeHistoryGone, "Transaction " + r.PathValue("seqno") + " is gone: members have voted for retention."}
	}
	if errors.Is(err, errNoEntry) {
		return nil, &problem{http.StatusNotFound, "NoEntry", "The ledger has no transaction " + r.PathValue("seqno") + "."}
	}
	if err != nil {
		return nil, err
	}
	shown, err := report.ShowEntry(e, file, offset)
	if err != nil {
		return nil, err
	}
	maps, _ := kv.DecodeDomain(e.PublicMaps, true) // ShowEntry has decoded them too
	if slices.ContainsFunc(maps, func(m kv.MapWrites) bool { return isOfApplication(m.Name) }) {
		err = p.allowData(r.Context(), n)
	}
	if err != nil {
		return nil, err
	}
	return shown, nil
}

// isOfApplication reports whether a table has an application's data.
func isOfApplication(table string) bool { return tables.Access(table).Category == tables.Application }

// allowData checks the right to read the public tables of an application. A refusal is in the audit log.
func (p *Portal) allowData(ctx context.Context, n model.Network) error {
	return p.auditRefusal(ctx, actionRead, n.ID.ResourceID(), p.c.ARM.AllowData(ctx, sessionIn(ctx).who, actionRead, n))
}

var (
	errNoEntry     = errors.New("no entry")
	errPrunedEntry = fmt.Errorf("%w: it is pruned", errNoEntry)
)

// findEntry finds an entry in files that may be on nodes.
func (p *Portal) findEntry(ctx context.Context, n model.Network, files []nodefiles.File, seqno synod.SeqNo) (*ledger.Entry, string, int64, error) {
	for _, file := range slices.Backward(files) {
		c := chunkOf(file)
		if c.First > seqno || c.Last != 0 && c.Last < seqno {
			continue
		}
		for e, err := range p.entriesOf(ctx, n, file, seqno+1, 1) {
			if err != nil {
				return nil, "", 0, unreadable(fmt.Errorf("%s: %w", c.File, err))
			}
			if e.TxID.SeqNo == seqno {
				return e.Entry, c.File, e.Offset, nil
			}
		}
		if seqno <= c.Pruned {
			return nil, "", 0, errPrunedEntry
		}
		break
	}
	return nil, "", 0, errNoEntry
}

// chunk is a ledger file as it is, for verification in the browser.
func (p *Portal) chunk(w http.ResponseWriter, r *http.Request) error {
	n, err := p.named(r.Context(), r.PathValue("name"))
	if err != nil {
		return err
	}
	err = p.allowData(r.Context(), n)
	if err != nil {
		return err
	}
	name, ok := ledger.ParseName(r.PathValue("file"))
	if !ok || name.Ignored {
		return errNoSuchPage
	}
	files, err := p.ledgerOf(r.Context(), n, func(n ledger.Name) bool { return n == name })
	if err != nil {
		return err
	}
	i := slices.IndexFunc(files, func(f nodefiles.File) bool { return f.Name == name.String() })
	if i < 0 {
		return errNoSuchPage
	}
	f, err := files[i].Open(r.Context())
	if errors.Is(err, fs.ErrNotExist) {
		return errNoSuchPage
	}
	if err != nil {
		return unreadable(err)
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = io.Copy(deadlineWriter{w, http.NewResponseController(w)}, io.NewSectionReader(f, 0, info.Size())) //nolint:errcheck // the client has left
	return nil
}
