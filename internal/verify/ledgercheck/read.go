package ledgercheck

import (
	"cmp"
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
	"synod/internal/crypto/trusted"
	"synod/internal/store/check"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
)

// reader is one run over the files of a ledger.
type reader struct {
	ctx     context.Context
	keys    trusted.List // nil for Inspect
	options Options
	report  *Report
	meter   *progress.Meter

	verifier   *check.Verifier
	start      check.Position // before the first file
	signatures signatures
	seen       Signed      // counts all entries so far; a copy goes with each signature
	hadCOSE    bool        // the previous signature has the service's COSE signature
	signer     signer      // of the previous signature
	next       *Checkpoint // of the last committed file so far

	batches   []batch
	unbatched int64 // bytes since the last batch
}

// signer is a service's key, and whether its signatures count.
type signer struct {
	key      *ecdsa.PublicKey
	accepted bool
}

func newReader(ctx context.Context, keys trusted.List, o Options, dirs []string) (*reader, error) {
	chunks, skipped, err := check.List(dirs...)
	if err != nil {
		return nil, err
	}
	d := &reader{
		ctx: ctx, keys: keys, options: o, report: &Report{Chunks: chunks, Skipped: skipped},
		verifier: check.NewVerifier(), signatures: signatures{sparse: o.Sparse},
	}
	if len(chunks) == 0 {
		return nil, fmt.Errorf("no ledger files in %s", strings.Join(dirs, ", "))
	}
	if o.From != nil {
		if err := d.resume(o.From); err != nil {
			return nil, err
		}
	}
	d.start, err = d.verifier.Position()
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

func sizeOf(chunks []check.Chunk) (total int64) {
	for _, c := range chunks {
		total += c.SizeBytes
	}
	return total
}

func (d *reader) chunks() error {
	for i := range d.report.Chunks {
		c := &d.report.Chunks[i]
		last := i == len(d.report.Chunks)-1
		if want := d.verifier.Last().SeqNo + 1; c.First != want {
			return &ledger.CorruptError{
				File: c.File, SeqNo: want, Reason: fmt.Sprintf("starts at entry %d, want %d", c.First, want),
				Hint: "ledger files are missing or overlap: restore the file that holds this entry from a backup or another node",
			}
		}
		if c.Committed && i > 0 && !d.report.Chunks[i-1].Committed {
			return &ledger.CorruptError{
				File: c.File, SeqNo: c.First, Reason: "committed, but the file before it is not",
				Hint: "these files are from different nodes or times: verify each copy on its own",
			}
		}
		read := d.chunk
		if c.Committed {
			read = d.committed
		}
		if err := read(c, last); err != nil {
			return err
		}
	}
	return nil
}

// openChunk opens a file, and updates its size: a running node may have completed it since it was listed.
func openChunk(c *check.Chunk) (*os.File, *ledger.Scanner, error) {
	f, err := hostfile.Open(c.File, os.O_RDONLY)
	if err != nil {
		return nil, nil, fmt.Errorf("open chunk: %w", err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	c.SizeBytes = info.Size()
	s, err := ledger.NewScanner(f, c.SizeBytes, c.First)
	if err != nil {
		return nil, nil, errors.Join(inFile(err, c.File), f.Close())
	}
	return f, s, nil
}

func (d *reader) chunk(c *check.Chunk, last bool) error {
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

func (d *reader) entry(c *check.Chunk, at, end int64, e *ledger.Entry) error {
	if err := d.ctx.Err(); err != nil {
		return err
	}
	previous := d.verifier.Last()
	signature, err := d.verifier.Add(e)
	if err != nil {
		if bad, ok := errors.AsType[*check.Error](err); ok {
			bad.File, bad.Offset = c.File, at
		}
		return err
	}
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
	// Only the COSE signature covers the transaction's ID, and a forger can remove it from the last signature.
	// CCF before 6.0 wrote none. So a signature without one can end a ledger only if it agrees with the entries that
	// it covers: the signature before it has none either, and the view is the same.
	hasCOSE := j.check.HasCOSE()
	j.mayEnd = hasCOSE || (!d.hadCOSE && j.check.TxID.View == previous.View)
	d.hadCOSE = hasCOSE

	d.seen.Signatures++
	if hasCOSE {
		d.seen.COSESignatures++
	}
	d.seen.Good, d.seen.Services = j.check.TxID, d.verifier.Services()
	j.seen = d.seen
	if n := len(d.seen.Services); n > 0 {
		j.service = d.seen.Services[n-1]
	}
	if key := j.check.ServiceKey(); key != d.signer.key {
		d.signer = signer{key, d.keys == nil || d.trusts(j.service)}
	}
	j.accepted = d.signer.accepted
	d.signatures.add(j)
}

func (d *reader) endOfChunk(c *check.Chunk) error {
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
func (d *reader) torn(f *os.File, c *check.Chunk, s *ledger.Scanner, err error) bool {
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

// tailMax is the size of the part of a file, in bytes, that is searched for entries after
// an unreadable one.
const tailMax = 16 << 20

// entryAfter reports whether a whole entry follows after offset. In this case the file was
// changed at offset, not written in part.
func entryAfter(f io.ReaderAt, offset, size int64, last synod.SeqNo) bool {
	b := make([]byte, min(size-offset, tailMax))
	n, err := f.ReadAt(b, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return false
	}
	b = b[:n]
	for i := 1; i+ledger.HeaderSize < len(b); i++ {
		const version = 1
		if b[i] != version {
			continue
		}
		size := int64(0)
		for j := ledger.HeaderSize - 1; j >= 2; j-- {
			size = size<<8 | int64(b[i+j])
		}
		if size > int64(len(b)-i-ledger.HeaderSize) {
			continue
		}
		e, err := ledger.ParseEntry(b[i : int64(i)+ledger.HeaderSize+size])
		if err == nil && e.TxID.SeqNo > last {
			return true
		}
	}
	return false
}

// inFile adds the file name to an error of a Scanner.
func inFile(err error, file string) error {
	var bad *ledger.CorruptError
	if !errors.As(err, &bad) {
		return fmt.Errorf("read %s: %w", file, err)
	}
	bad.File = cmp.Or(bad.File, file)
	bad.Hint = cmp.Or(bad.Hint, "this is not a ledger file: restore it from a backup or another node")
	return bad
}
