package ledgercmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/cli/verdict"
	"synod/internal/net/download"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
	"synod/internal/verify/ledgercheck"
)

func newLedgerDownload(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "download DIR",
		Short: "Fetch a service's committed ledger files, and verify them",
		Long: `Fetches the committed ledger files that are missing in a directory, from any
node that has them. An interrupted download resumes. Run the command again to
fetch what is new. The committed entries after the last complete file go to the
file ledger_<first entry>, which grows until the complete file replaces it.

Checks the digest of each file, its entries against its name, and that it
continues the previous file. Then verifies the whole directory with
--service-cert, also the files that were there before. Exit code 3: a file was
damaged or changed. Remove it and the later ones, and run the command again.

Fails unless the copy has all that was committed when the command began. If an
earlier transaction is enough, pass it with --contains. If the directory lacks
the first entries on purpose, pass --from.

If retention has pruned the files, also fetches the snapshot with the state up
to there into DIR/snapshots, and verifies it. DIR keeps each entry that it
has, and the command names the files with data that members have erased.

` + verdict.CheckpointHelp + `

Needs a member's certificate (--as), or an interface with LedgerChunkRead in
enabled_operator_features.`,
		Example: "  synod ledger download backup/ledger --as keys/member0 --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.NoTimeout(c)
	as := c.Flags().String("as", "", "use the client certificate NAME_cert.pem with NAME_privk.pem")
	from := c.Flags().Uint64("from", 1, "first entry that the copy must have")
	check := verdict.AddExtentFlags(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		err := check.Prepare()
		if err != nil {
			return err
		}
		opts, err := env.Keys().ClientCertificate(*as)
		if err != nil {
			return err
		}
		ctx, cl, done, err := n.Dial(cmd.Context(), opts...)
		if err != nil {
			return err
		}
		defer done()
		d := &ledgerCopy{client: cl, dir: a[0], next: synod.SeqNo(*from), part: partBytes}
		commit, err := nodewire.ReadCommit(ctx, cl.Get)
		if err != nil && check.Contains.IsZero() {
			return fmt.Errorf("ask how far the service has committed: %w", err)
		}
		d.committed = commit.SeqNo
		d.wanted = cmp.Or(check.Contains, commit).SeqNo
		if err := d.run(ctx); err != nil {
			return err
		}
		checker, err := n.LedgerCheckerAt(ctx, cl)
		if err != nil {
			return err
		}
		var o ledgercheck.Options
		if check.Checkpoint == "" {
			o.Part = &ledgercheck.Part{} // from whichever entry the directory begins with
		} else if d.first > 1 && check.First() == 1 {
			return command.Usagef(cmd, "a new checkpoint needs the ledger from entry 1, but %s begins with entry %d: leave out --checkpoint", d.dir, d.first)
		}
		err = check.Run(ctx, func() error {
			_, err := check.Around(checker)(ctx, o, d.dir)
			return err
		})
		if err != nil {
			return command.LedgerError(err)
		}
		r := check.Ledger
		command.NoteFloor(env, r)
		command.NotePruned(env, r)
		command.WarnOfUnchecked(env, r)
		command.WarnOfUnreadFiles(env, r)
		if r.Unsigned > 0 {
			command.Warn(env, "%s", command.UnsignedEntries(r))
		}
		if d.base.prunedTo > 0 {
			err = d.keepSnapshot(ctx, checker, r.Services)
		}
		if err != nil {
			return err
		}
		var node nodewire.NodeState
		_, _ = cl.Get(ctx, "/node/state", &node) // it only improves the notes
		erased, err := erasedFiles(d.dir, node.Retention)
		if err != nil {
			return err
		}
		var committed *synod.TxID
		if !commit.IsZero() {
			committed = &commit
		}
		first, state := min(d.first, r.Chunks[0].First), "verified"
		if first > 1 {
			state = fmt.Sprintf("lacks entries 1 to %d, and is verified from %d", first-1, first)
		}
		wantedFirst := max(synod.SeqNo(*from), r.After.SeqNo+1) // a checkpoint stands for the entries up to it
		err = cmp.Or(d.checkSame(), d.checkStart(first, wantedFirst), d.checkEnd(r.Good, node.LedgerFirstSeqno))
		if err != nil {
			return err
		}
		result := map[string]any{
			"fetched": d.fetched, "bytes": d.bytes, "from": first, "to": d.next - 1, "verified_to": r.Good, "committed": committed, "trusted": r.Trusted,
		}
		if !r.After.IsZero() {
			result["after"] = r.After
		}
		if r.Pruned != nil {
			result["pruned"] = r.Pruned
		}
		var ranges strings.Builder
		if d.base.prunedTo > 0 {
			result["snapshot"] = d.base.path
			fmt.Fprintf(&ranges, "snapshot  %s has the state that the pruned files lack: keep it with them\n", d.base.path)
		}
		if len(erased) > 0 {
			result["erased_files"] = erased
			fmt.Fprintf(&ranges, "erased    the copy still has data that members have erased, in %s, such as %s. To erase it here too, download into a new directory, and delete this one\n",
				command.Counted(len(erased), "file"), erased[0])
		}
		check.PrintRanges(&ranges)
		return p.Line(result, "fetched %d files, %d bytes; the directory ends at entry %d, %s up to %s\n%s%s",
			len(d.fetched), d.bytes, d.next-1, state, r.Good, &ranges, command.WhoseLedger(r))
	}
	return c
}

// checkSame fails if the directory has evidence of another history.
func (d *ledgerCopy) checkSame() error {
	if len(d.differing) == 0 {
		return nil
	}
	return hint.Add(command.Unverified(fmt.Errorf("%s is not what the service has committed, and was left as it is", strings.Join(d.differing, ", "))),
		"the file is damaged or from a node's disk, or the service was rolled back. Move it out of the directory, and download again")
}

func (d *ledgerCopy) checkStart(first, wanted synod.SeqNo) error {
	if first <= wanted {
		return nil
	}
	return hint.Add(fmt.Errorf("the copy is incomplete: %s lacks entries %d to %d", d.dir, wanted, first-1),
		fmt.Sprintf("put those files back, or download into a new directory. If you want only the later entries, pass --from %d", first))
}

// checkEnd fails if the copy ends early. nodeFirst is the first entry that the node has, or 0.
func (d *ledgerCopy) checkEnd(end synod.TxID, nodeFirst synod.SeqNo) error {
	if end.SeqNo >= d.wanted {
		return nil
	}
	advice := "download again. CCF's nodes send only complete files: first have the members pass the action trigger_ledger_chunk. " +
		"If an earlier transaction is enough, pass it with --contains"
	if nodeFirst > end.SeqNo+1 {
		advice = fmt.Sprintf("the node has only the entries from %d on. Download again from another node, or put the missing file back from a backup", nodeFirst)
	}
	return hint.Add(fmt.Errorf("the copy is incomplete: it ends at transaction %s, but the service has committed up to entry %d", end, d.wanted), advice)
}

// partBytes is how much of a file is asked for at once. A request has a time limit, so the part shrinks on a
// slow link, down to partBytesMin. That still arrives at progress.RateMin.
const (
	partBytes    = 8 << 20
	partBytesMin = 128 << 10
)

// chunkMax bounds a chunk that is fetched, in bytes: positions in it are 32 bits.
const chunkMax = 8 << 30

// ledgerCopy brings a directory up to date. Incomplete files are in a
// subdirectory.
type ledgerCopy struct {
	client  *client.Client
	dir     string
	next    synod.SeqNo // the entry to fetch
	first   synod.SeqNo // of the directory
	wanted  synod.SeqNo // the entry that the copy must reach
	fetched []string    // complete files
	bytes   int64
	part    int64 // see partBytes

	openFrom  synod.SeqNo // the entry after the committed files
	differing []string    // open files with other bytes than the service has
	base      baseSnapshot

	// These are for the progress. It counts entries, because a node does not say how large its ledger is.
	committed, start synod.SeqNo
	began            time.Time
}

//nolint:gosec // the numbers are only shown
func (d *ledgerCopy) reportProgress(ctx context.Context) {
	done, total := int64(d.next-d.start), int64(max(d.committed+1, d.next)-d.start)
	if d.committed == 0 {
		total = 0
	}
	left := progress.Estimate(done, total, time.Since(d.began))
	progress.Report(ctx, progress.Status{Step: "downloading the ledger", Done: done, Total: total, Left: left, Entries: true})
}

const partsDir = ".download"

// nameHeader has the name of the ledger file in a response.
const nameHeader = "x-ms-ccf-ledger-chunk-name"

func (d *ledgerCopy) run(ctx context.Context) error {
	d.fetched = []string{}
	err := wholefile.MkdirAll(d.dir, 0o755)
	if err != nil {
		return err
	}
	// A download appends to the open file, and so would damage the ledger of a running node.
	lock, err := ledger.Disk().Lock(d.dir)
	if errors.Is(err, ledger.ErrInUse) {
		return fmt.Errorf("a node or another download is using %s: download to another directory", d.dir)
	}
	if err != nil {
		return err
	}
	defer lock.Close() //nolint:errcheck // nothing is written through it
	parts := filepath.Join(d.dir, partsDir)
	err = wholefile.MkdirAll(parts, 0o755)
	if err != nil {
		return err
	}
	files, _, err := ledger.List(d.dir)
	if err != nil {
		return err
	}
	files = ledger.OnlyCommitted(files)
	d.first = d.next
	if len(files) > 0 {
		d.first, d.next = files[0].First, files[len(files)-1].Last+1
	}
	d.start, d.began = d.next, time.Now()
	d.openFrom = d.next
	d.base.prunedTo = prunedTo(files)
	err = d.fetch(ctx, len(files) == 0)
	// A follower may lag, and a file that has just been completed is for a moment neither open nor committed.
	for round := 1; err == nil && d.next <= d.wanted && len(d.differing) == 0 && round < attemptsMax; round++ {
		err = ctxtime.Sleep(ctx, time.Duration(round)*roundPause)
		if err == nil {
			err = d.fetch(ctx, len(files)+len(d.fetched) == 0)
		}
	}
	if err != nil {
		return err
	}
	if d.next == d.first && len(d.differing) > 0 {
		return d.checkSame()
	}
	if d.next == d.first {
		return hint.Add(fmt.Errorf("entry %d is not in a committed ledger file yet", d.next),
			"files are completed by the action trigger_ledger_chunk, and by each snapshot")
	}
	err = os.RemoveAll(parts) // it may have the beginning of a file that the service has pruned since
	if err != nil {
		return err
	}
	return ledger.Disk().SyncDir(d.dir)
}

// fetch gets all that the node offers now. isEmpty says that the directory has no committed file yet.
func (d *ledgerCopy) fetch(ctx context.Context, isEmpty bool) error {
	d.next = d.openFrom // openFile finds by itself how far the open file reaches
	err := d.completeFiles(ctx, isEmpty)
	// The transaction that proves a snapshot may be in a later file, and the horizon may move meanwhile.
	for round := 0; err == nil && !d.base.isEnough() && round < attemptsMax; round++ {
		err = d.findSnapshot(ctx)
		if err == nil {
			err = d.completeFiles(ctx, false)
		}
	}
	if err != nil {
		return err
	}
	err = d.dropReplaced()
	if err != nil {
		return err
	}
	d.openFrom = d.next
	err = d.openFile(ctx)
	if err != nil {
		return fmt.Errorf("fetch the entries from %d on: %w", d.next, err)
	}
	return nil
}

// attemptsMax is how often a download begins a file, looks for a snapshot, or asks for the newest entries.
const attemptsMax = 4

// roundPause is the first pause before a download asks again for the newest entries.
const roundPause = 250 * time.Millisecond

// completeFiles fetches the committed files from the next entry on. isEmpty says that the directory has none yet.
func (d *ledgerCopy) completeFiles(ctx context.Context, isEmpty bool) error {
	for attempt := 1; ; attempt++ {
		name, err := d.chunk(ctx)
		// A node that prunes a file gives it another name and other bytes, perhaps just after a redirect to it.
		mayBeReplaced := errors.As(err, new(download.MismatchError)) || (isNotFound(err) && (name.Committed || d.base.prunedTo > 0))
		if mayBeReplaced && attempt < attemptsMax {
			continue
		}
		if wire := (*synod.Error)(nil); errors.As(err, &wire) && wire.Status == http.StatusNotFound && wire.Code == synod.CodeResourceNotFound {
			return nil // that is all for now
		}
		if err != nil {
			return fmt.Errorf("fetch the chunk with entry %d: %w", d.next, err)
		}
		if isEmpty && len(d.fetched) == 0 {
			d.first = name.Start
		}
		d.fetched, d.next = append(d.fetched, name.String()), name.End+1
		d.base.prunedTo = max(d.base.prunedTo, name.Pruned)
		attempt = 0
	}
}

// chunk fetches the chunk that holds the next entry, part by part, each from any
// node: committed chunks are the same on all.
func (d *ledgerCopy) chunk(ctx context.Context) (ledger.Name, error) {
	path := "/node/ledger_chunk?since=" + strconv.FormatUint(uint64(d.next), 10)
	head, err := d.client.Do(ctx, client.Request{Path: path, Header: http.Header{"Range": {"bytes=0-0"}, "Want-Repr-Digest": {"sha-256=10"}}})
	if err != nil {
		return ledger.Name{}, err
	}
	name, ok := ledger.ParseName(head.Header.Get(nameHeader))
	if !ok || !name.Committed || name.Recovery || name.Ignored || d.next < name.Start || d.next > name.End ||
		d.next > d.first && name.Start != d.next {
		return name, fmt.Errorf("the service offers %q", head.Header.Get(nameHeader))
	}
	length, _ := strings.CutPrefix(head.Header.Get("content-range"), "bytes 0-0/")
	size, err := strconv.ParseInt(length, 10, 64)
	if err != nil || size <= 0 || size > chunkMax {
		return name, fmt.Errorf("the content-range of %s is %q", name, head.Header.Get("content-range"))
	}
	digest, ok := strings.CutPrefix(head.Header.Get("repr-digest"), "sha-256=")
	if !ok {
		return name, fmt.Errorf("%s has no digest", name)
	}
	part := filepath.Join(d.dir, partsDir, name.String())
	f, err := os.OpenFile(part, os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // the user names the directory, and name has only numbers and fixed words
	if err != nil {
		return name, err
	}
	err = d.fill(ctx, f, path, name, size)
	if err == nil {
		err = checkChunk(f, name, size, digest)
	}
	unusable := errors.As(err, new(*command.UnverifiedError)) || errors.As(err, new(*unsynced))
	err = errors.Join(err, f.Close())
	if unusable { // the next download starts again
		err = errors.Join(err, os.Remove(part))
	}
	if err != nil {
		return name, err
	}
	return name, wholefile.Rename(part, filepath.Join(d.dir, name.String()))
}

// remoteFile is a file that the service offers.
type remoteFile struct {
	path             string
	name, nameHeader string
	size             int64
	extra            int64 // bytes to add to the end of each range
}

// fill fetches what a ledger file lacks.
func (d *ledgerCopy) fill(ctx context.Context, f *os.File, path string, name ledger.Name, size int64) error {
	return d.fillFrom(ctx, f, remoteFile{path: path, name: name.String(), nameHeader: nameHeader, size: size})
}

func (d *ledgerCopy) fillFrom(ctx context.Context, f *os.File, from remoteFile) error {
	size := from.size
	info, err := f.Stat()
	if err != nil {
		return err
	}
	at := info.Size()
	if at > size {
		at = 0
	}
	get := func(ctx context.Context, at int64) (*http.Response, error) {
		d.reportProgress(ctx)
		span := fmt.Sprintf("bytes=%d-%d", at, min(at+d.part, size)-1+from.extra)
		resp, err := d.client.Do(ctx, client.Request{Path: from.path, Header: http.Header{"Range": {span}}})
		if err != nil {
			return nil, err
		}
		return &http.Response{StatusCode: resp.Status, Header: resp.Header, ContentLength: int64(len(resp.Body)), Body: io.NopCloser(bytes.NewReader(resp.Body))}, nil
	}
	resume := download.Resume(ctx)
	retry := func(err error, failures int) bool {
		switch {
		case ctx.Err() != nil:
			return false
		case errors.Is(err, context.DeadlineExceeded) && d.part > partBytesMin:
			d.part /= 8
			return true
		case command.Unreachable(err):
			return resume(failures)
		}
		return false
	}
	rest := download.NewReader(ctx, download.File{Get: get, Retry: retry, Size: size, Version: from.name, VersionHeader: from.nameHeader}, at)
	defer func() { _ = rest.Close() }()
	n, err := io.Copy(io.NewOffsetWriter(f, at), rest)
	d.bytes += n
	if err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return &unsynced{err}
	}
	return nil
}

// unsynced marks the error of a sync: the bytes may be in memory only, and the next download
// would take them for stored.
type unsynced struct{ error }

// checkChunk checks that a file has its digest, and the entries that its name says.
func checkChunk(f *os.File, name ledger.Name, size int64, digest string) error {
	h := sha256.New()
	if _, err := io.Copy(h, io.NewSectionReader(f, 0, size)); err != nil {
		return err
	}
	if got := ":" + base64.StdEncoding.EncodeToString(h.Sum(nil)) + ":"; got != digest {
		return command.Unverified(fmt.Errorf("%s has digest %s; the node announced %s", name, got, digest))
	}
	s, err := ledger.NewScannerByName(f, size, name)
	if err != nil {
		return command.Unverified(fmt.Errorf("%s: %w", name, err))
	}
	last := name.Start - 1
	for {
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return command.Unverified(fmt.Errorf("%s: %w", name, err))
		}
		last = e.TxID.SeqNo
	}
	if last != name.End || !s.Complete() {
		return command.Unverified(fmt.Errorf("%s ends at entry %d", name, last))
	}
	return nil
}
