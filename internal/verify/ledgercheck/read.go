package ledgercheck

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/crypto/trusted"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/receipt"
)

// reader is one run over the files of a ledger.
type reader struct {
	ctx     context.Context
	keys    trusted.List // nil for Inspect
	options Options
	dirs    []string
	report  *Report
	meter   *progress.Meter

	verifier   *check.Verifier
	start      check.Position // before the first file
	midway     bool           // a part begins after the first entry, so nodes and service are not known
	signatures signatures
	seen       Signed // counts all entries so far; a copy goes with each signature
	tally      *tally
	cose       coseHistory // of the signatures so far
	signer     signer      // of the previous signature
	next       *Checkpoint // of the last committed file so far
	unsaved    int64       // bytes since the last call of Options.Save
	stateBytes int64       // the size of the last Options.VisitState

	lacks *receipt.SignedRoot // the first root that a trust file demands, and the entries do not have
	floor []byte              // Checkpoint.Floor

	batches   []batch
	unbatched int64        // bytes since the last batch
	visited   int          // the number of the report's files that Options.Visit has got
	visitTree *merkle.Tree // of the entries in these
}

// signer is a service's key, and whether its signatures count.
type signer struct {
	key      *ecdsa.PublicKey
	accepted bool
}

func newReader(ctx context.Context, keys trusted.List, o Options, dirs []string) (*reader, error) {
	chunks, skipped, err := ledger.List(dirs...)
	if err != nil {
		return nil, err
	}
	if err := refuseLinks(chunks, skipped); err != nil {
		return nil, err
	}
	d := &reader{
		ctx: ctx, keys: keys, options: o, dirs: dirs, report: &Report{Chunks: chunks, Skipped: skipped},
		verifier: check.NewVerifier(), signatures: signatures{sparse: o.Sparse},
	}
	switch {
	case len(chunks) == 0: // read reports it
		o.From = nil
	case o.From != nil:
		err = d.resume(o.From)
	case o.Part != nil:
		d.beginPart()
	}
	if err != nil {
		return nil, err
	}
	d.tally, err = newTally(d.verifier.Last(), o.From)
	if err != nil {
		return nil, err
	}
	d.start, err = d.verifier.Position()
	if err == nil && o.Visit != nil {
		err = d.beginVisit()
	}
	return d, err
}

// read checks each entry and signature up to the first fault, and fills the report.
func (d *reader) read() error {
	r := d.report
	d.meter = progress.Begin(d.ctx, "verifying the ledger", sizeOf(r.Chunks))
	d.signatures.start()
	err := d.chunks()
	if bad := d.signatures.finish(); bad != nil {
		err = bad // this fault comes earlier in the ledger
	}
	if good := d.signatures.good; good != nil {
		r.Signed = good.signed()
		if d.keys != nil {
			r.Trusted = new(identity.ServiceKID(good.check.ServiceKey()))
		}
	}
	r.Last = d.verifier.Last()
	r.Unsigned = uint64(r.Last.SeqNo - max(r.Good.SeqNo, d.start.After.SeqNo))
	return err
}

func sizeOf(chunks []ledger.Chunk) (total int64) {
	for _, c := range chunks {
		total += c.SizeBytes
	}
	return total
}

func (d *reader) chunks() error {
	r := d.report
	if len(r.Chunks) == 0 {
		return fmt.Errorf("no ledger files in %s", strings.Join(d.dirs, ", "))
	}
	before := ledger.Chunk{Last: d.start.After.SeqNo, Committed: true}
	if d.options.From != nil {
		before.Last = r.Chunks[0].First - 1 // see resume
	}
	for i := range r.Chunks {
		c := &r.Chunks[i]
		if d.partEndsBefore(*c) {
			r.Chunks = r.Chunks[:i]
			break
		}
		if err := c.Follows(before); err != nil {
			return err
		}
		read := d.chunk
		if c.Committed && d.options.Part == nil {
			read = d.committed
		}
		if err := read(c, i == len(r.Chunks)-1); err != nil {
			return err
		}
		if err := sameCopies(*c); err != nil {
			return err
		}
		before = *c
		d.tally.endFile(*c)
		err := d.saveIfDue(*c)
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *reader) chunk(c *ledger.Chunk, last bool) error {
	const headerBytes = 8
	f, s, err := openChunk(c)
	if errors.Is(err, ledger.ErrMalformed) && last && !c.Committed && c.SizeBytes < headerBytes {
		d.report.Torn = &Torn{File: c.File, SizeBytes: c.SizeBytes, Reason: "the file was created, but nothing was written"}
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	defer d.endBatch()
	c.Complete = s.Complete()
	if !c.Complete && (c.Committed || !last) {
		return &ledger.CorruptError{
			File: c.File, SeqNo: c.First, Reason: "has no positions table, but is not the ledger's last file",
			Hint: "the file is truncated or an older copy: restore it from a backup or another node",
		}
	}
	err = d.skipEarlier(*c, s)
	if err != nil {
		return err
	}
	for {
		at := s.Offset()
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			return d.endOfChunk(c)
		}
		if err != nil {
			if d.torn(f, c, s, err) {
				return nil
			}
			return inFile(err, c.File)
		}
		if err := d.entry(c, at, s.Offset(), e); err != nil {
			return err
		}
	}
}

// skipEarlier passes over the entries of a file for which the run's checkpoint stands in.
func (d *reader) skipEarlier(c ledger.Chunk, s *ledger.Scanner) error {
	for seqno := c.First; d.options.From != nil && seqno <= d.options.From.After.SeqNo; seqno++ {
		_, err := s.Next()
		if errors.Is(err, io.EOF) {
			err = &ledger.CorruptError{SeqNo: seqno, Reason: "ends before its name says", Hint: "the file was truncated or renamed: restore it from a backup or another node"}
		}
		if err != nil {
			return inFile(err, c.File)
		}
	}
	return nil
}

func (d *reader) entry(c *ledger.Chunk, at, end int64, e *ledger.Entry) error {
	if err := d.ctx.Err(); err != nil {
		return err
	}
	d.compareRoots(e.TxID)
	previous := d.verifier.Last()
	decoded := check.Decode(e)
	signature, err := d.verifier.AddDecoded(decoded)
	if err != nil {
		if bad, ok := errors.AsType[*check.Error](err); ok {
			bad.File, bad.Offset = c.File, at
		}
		return err
	}
	d.tally.add(e, decoded.Maps, d.options.Part.has(e.TxID.SeqNo))
	d.seen.Entries++
	d.seen.SizeBytes += end - at
	if views := d.seen.Views; len(views) == 0 || views[len(views)-1].View != e.TxID.View {
		d.seen.Views = append(views, e.TxID)
	}
	d.report.End = end
	d.meter.Add(end - at)
	d.unbatched += end - at
	if d.unbatched >= batchBytes {
		d.endBatch()
	}
	if signature != nil {
		d.signature(&job{check: signature, file: c.File, offset: at}, previous)
	}
	return d.options.From.agrees(d.verifier, c.File, at)
}

// signature starts the verification of a signature, which follows the entry previous.
func (d *reader) signature(j *job, previous synod.TxID) {
	hasCOSE := j.check.HasCOSE()
	j.mayEnd = hasCOSE || d.cose.mayLack(j.check.TxID.View, previous.View)
	d.cose.record(j.check.TxID.View, hasCOSE)

	d.seen.Signatures++
	if hasCOSE {
		d.seen.COSESignatures++
	}
	d.seen.Good, d.seen.Services = j.check.TxID, d.verifier.Services()
	d.seen.Unchecked = d.verifier.Unchecked()
	j.seen = d.seen
	j.record = d.tally.Record
	if n := len(d.seen.Services); n > 0 {
		j.service = d.seen.Services[n-1]
	}
	if key := j.check.ServiceKey(); key != d.signer.key {
		d.signer = signer{key, d.keys == nil || d.trusts(j.service)}
	}
	j.accepted = d.signer.accepted
	if d.midway && j.check.ServiceKey() == nil {
		d.findSigner(j)
	}
	d.signatures.add(j)
}

func (d *reader) endOfChunk(c *ledger.Chunk) error {
	last := d.verifier.Last().SeqNo
	if c.Committed && c.Last != last {
		return &ledger.CorruptError{
			File: c.File, SeqNo: last, Reason: fmt.Sprintf("ends at entry %d, but its name says %d", last, c.Last),
			Hint: "the file was truncated or renamed: restore it from a backup or another node",
		}
	}
	if last >= c.First {
		c.Last = last
	}
	return nil
}

// torn reports whether the scanner stopped at an entry that was written only in part. Such
// an entry is at the end of the last file, which must be open, and no whole entry follows
// it.
func (d *reader) torn(f *os.File, c *ledger.Chunk, s *ledger.Scanner, err error) bool {
	var bad *ledger.CorruptError
	if !errors.As(err, &bad) || s.Complete() || entryAfter(f, s.Offset(), c.SizeBytes, d.verifier.Last().SeqNo) {
		return false
	}
	if last := d.verifier.Last().SeqNo; last >= c.First {
		c.Last = last
	}
	d.report.Torn = &Torn{File: c.File, Offset: s.Offset(), SizeBytes: c.SizeBytes - s.Offset(), Reason: bad.Reason}
	return true
}
