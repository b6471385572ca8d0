package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sort"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
)

// Chunk is one file of a ledger.
type Chunk struct {
	File      string      `json:"file"`
	First     synod.SeqNo `json:"first"`
	Last      synod.SeqNo `json:"last"` // last entry; 0 if the file has none
	SizeBytes int64       `json:"size_bytes"`
	Committed bool        `json:"committed"` // according to the file name
	Complete  bool        `json:"complete"`  // has its positions table
	Recovery  bool        `json:"recovery"`  // written by a recovery that did not finish
}

// Report is the result of Directory.
type Report struct {
	Chunks  []Chunk  `json:"chunks"`
	Skipped []string `json:"skipped"` // files that are not part of the ledger

	Entries        uint64    `json:"entries"`
	SizeBytes      int64     `json:"size_bytes"` // total size of the entries
	Signatures     uint64    `json:"signatures"`
	COSESignatures uint64    `json:"cose_signatures"`
	Services       []Service `json:"services"`

	Last synod.TxID `json:"last"` // last readable entry
	// Good is the last valid signature that the service's own key confirms (see
	// Check.Vouched). All entries before it are valid too.
	Good synod.TxID `json:"good"`
	Torn *Torn      `json:"torn,omitempty"`
	// After is the last entry that a checkpoint has stood in for. Chunks has only the later files.
	After synod.TxID `json:"after,omitzero"`
	// End is the offset at which Last ends in its file.
	End int64 `json:"-"`
	// Views has the first entry of each view. After a checkpoint without them, it begins with the first entry that was read.
	Views []synod.TxID `json:"-"`
}

// Torn is an entry that was written only in part, for example because of a crash.
type Torn struct {
	File      string `json:"file"`
	Offset    int64  `json:"offset"`     // end of the readable entries, in bytes
	SizeBytes int64  `json:"size_bytes"` // size of the data after Offset
	Reason    string `json:"reason"`
}

// List finds the chunks in the directories, in the order of their first entry. A file name
// that occurs several times counts once. List opens no file. skipped has the names that do
// not belong to a ledger file or are marked as ignored.
func List(dirs ...string) (chunks []Chunk, skipped []string, err error) {
	seen := map[string]bool{}
	for _, dir := range dirs {
		files, err := os.ReadDir(dir)
		if err != nil {
			return nil, nil, fmt.Errorf("list ledger: %w", err)
		}
		for _, f := range files {
			path := filepath.Join(dir, f.Name())
			name, ok := ledger.ParseName(f.Name())
			if !ok || name.Ignored || !f.Type().IsRegular() {
				skipped = append(skipped, path)
				continue
			}
			if seen[f.Name()] {
				continue
			}
			seen[f.Name()] = true
			info, err := f.Info()
			if err != nil {
				return nil, nil, fmt.Errorf("list ledger: %w", err)
			}
			chunks = append(chunks, Chunk{
				File: path, First: name.Start, Last: name.End, SizeBytes: info.Size(),
				Committed: name.Committed, Recovery: name.Recovery,
			})
		}
	}
	sort.SliceStable(chunks, func(i, j int) bool { return chunks[i].First < chunks[j].First })
	return chunks, skipped, nil
}

// Directory verifies the ledger in the directories. The report shows how far the
// verification came, even if the error is not nil. The error is an *Error for an entry that
// fails verification, a *ledger.CorruptError for bytes that are not in the format, or a
// read error.
func Directory(ctx context.Context, dirs ...string) (*Report, error) {
	return Replay(ctx, nil, dirs...)
}

// Sparse gives the same report as Directory, and is faster on a ledger with many signatures.
// It compares every signed root with the entries, but verifies only the last signature of each
// identity of the service. That signature covers all earlier entries, and so the earlier signatures.
// It does not notice an invalid signature that the service itself has signed over. If anything is
// wrong, Sparse returns what Directory returns.
func Sparse(ctx context.Context, dirs ...string) (*Report, error) {
	r, _, err := ContinueSparse(ctx, nil, dirs...)
	return r, err
}

// Replay does the same as Directory, and calls visit for each entry in order, just before
// the verifier adds the entry. At that time, the verifier's roots cover the earlier
// entries. Trust a visited entry only if it is not after the report's Good. If visit
// returns an error, Replay stops and returns it.
func Replay(ctx context.Context, visit func(*ledger.Entry, *Verifier) error, dirs ...string) (*Report, error) {
	return (&directory{visit: visit}).run(ctx, dirs)
}

// directory is one run over the files of a ledger.
type directory struct {
	visit      func(*ledger.Entry, *Verifier) error // may be nil
	signatures signatures
	from       *Checkpoint // nil: from the first entry
	next       *Checkpoint // receives the new checkpoint; nil if none is wanted

	ctx      context.Context
	report   *Report
	verifier *Verifier
	meter    *progress.Meter
}

func (d *directory) run(ctx context.Context, dirs []string) (*Report, error) {
	chunks, skipped, err := List(dirs...)
	if err != nil {
		return nil, err
	}
	r := &Report{Chunks: chunks, Skipped: skipped}
	if len(chunks) == 0 {
		return r, fmt.Errorf("no ledger files in %s", dirs[0])
	}
	d.ctx, d.report, d.verifier = ctx, r, NewVerifier()
	if d.from != nil {
		if err := d.resume(); err != nil {
			return nil, err
		}
	}
	var total int64
	for _, c := range r.Chunks {
		total += c.SizeBytes
	}
	d.meter = progress.Begin(ctx, "verifying the ledger", total)
	d.signatures.start()
	err = d.chunks()
	if bad := d.signatures.finish(); bad != nil {
		err = bad // this fault comes earlier in the ledger
	}
	v := d.verifier
	r.Entries, r.Signatures, r.COSESignatures = v.entries, v.signatures, v.coseSignatures
	r.Services, r.Last, r.Good = v.state.services, v.Last(), d.signatures.good
	return r, err
}

func (d *directory) chunks() error {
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
		if d.next != nil && c.Committed {
			read = d.committed
		}
		if err := read(c, last); err != nil {
			return err
		}
	}
	return nil
}

func (d *directory) chunk(c *Chunk, last bool) error {
	f, err := hostfile.Open(c.File, os.O_RDONLY)
	if err != nil {
		return fmt.Errorf("open chunk: %w", err)
	}
	defer f.Close()
	s, err := ledger.NewScanner(f, c.SizeBytes, c.First)
	if err != nil {
		const headerBytes = 8
		if last && !c.Committed && c.SizeBytes < headerBytes {
			d.report.Torn = &Torn{File: c.File, SizeBytes: c.SizeBytes, Reason: "the file was created, but nothing was written"}
			return nil
		}
		return inFile(err, c.File)
	}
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

func (d *directory) entry(c *Chunk, at, end int64, e *ledger.Entry) error {
	if err := d.ctx.Err(); err != nil {
		return err
	}
	if d.visit != nil {
		if err := d.visit(e, d.verifier); err != nil {
			return err
		}
	}
	check, err := d.verifier.Add(e)
	if err != nil {
		if bad, ok := errors.AsType[*Error](err); ok {
			bad.File, bad.Offset = c.File, at
		}
		return err
	}
	d.report.SizeBytes += end - at
	d.report.End = end
	if views := d.report.Views; len(views) == 0 || views[len(views)-1].View != e.TxID.View {
		d.report.Views = append(views, e.TxID)
	}
	d.meter.Add(end - at)
	if check != nil {
		d.signatures.add(&job{check: check, file: c.File, offset: at})
	}
	return d.from.agrees(d.verifier, c.File, at)
}

func (d *directory) endOfChunk(c *Chunk) error {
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
func (d *directory) torn(f *os.File, c *Chunk, s *ledger.Scanner, err error) bool {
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
