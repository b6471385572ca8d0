package seat

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/node/nodewire"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// comparedMax is the number of bytes at the end of a ledger that are compared with the service's. A reboot must not
// take longer as the ledger grows. A node needs none of these files to join, and verifies all of them later.
const comparedMax = 256 << 20

// reused has the files of earlier nodes that the service has too.
type reused struct {
	snapshot string // the service's newest one, or ""
	chunks   []ledger.Chunk
}

func (r *reused) String() string {
	var size int64
	for _, c := range r.chunks {
		size += c.SizeBytes
	}
	text := fmt.Sprintf("%d ledger files of %d bytes from this disk", len(r.chunks), size)
	if r.snapshot != "" {
		text += ", and the snapshot " + filepath.Base(r.snapshot)
	}
	return text
}

func (r *reused) linkInto(ctx context.Context, dir home) error {
	var files []wholefile.Source
	for _, c := range r.chunks {
		files = append(files, wholefile.Source{Path: c.File, Immutable: true})
	}
	err := wholefile.Gather(ctx, dir.path(LedgerDir), files)
	if err != nil || r.snapshot == "" {
		return err
	}
	return wholefile.Gather(ctx, dir.path(SnapshotsDir), []wholefile.Source{{Path: r.snapshot, Immutable: true}})
}

// reusable compares the files on the disk with a node's. They may be damaged, or have entries that a recovery has
// dropped. A false response can only make the new node fail, because that verifies all that it uses.
func (h *host) reusable(ctx context.Context, service *peer, d *disk) (*reused, error) {
	cl, err := dial(service.URL(), service.ServiceCertificate(), h.Host.TLS)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	all, err := d.ledgerFiles()
	if err != nil {
		return nil, err
	}
	snapshot, err := h.chooseSnapshot(ctx, service.Client, all)
	if err != nil || !snapshot.Committed {
		return &reused{}, err
	}
	r := &reused{}
	for _, dir := range d.dirs(SnapshotsDir) {
		path := filepath.Join(dir, snapshot.String())
		if r.snapshot == "" && isSame(ctx, cl, "/node/snapshot/", path) {
			r.snapshot = path
		}
	}
	own := ledger.OnlyCommitted(all)
	if len(own) == 0 {
		return r, nil
	}
	theirs, err := nodewire.ReadLedgerChunks(ctx, cl.Get, own[0].First)
	if err != nil {
		h.say(ctx, slog.LevelWarn, "cannot list the service's ledger files, to compare those on this disk: "+err.Error())
	}
	c := comparison{
		theirs: theirs, snapshot: snapshot.SeqNo, sameHistory: h.state.hasTrusted(d.best.signer),
		isSame: func(file string) bool { return isSame(ctx, cl, "/node/ledger_chunk/", file) },
	}
	r.chunks = c.usable(own)
	return r, ctx.Err()
}

// isSame reports whether a file has the SHA-256 of the node's file of that name.
func isSame(ctx context.Context, cl *client.Client, route, file string) bool {
	f, err := hostfile.Open(file, os.O_RDONLY)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // only read
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	if err != nil {
		return false
	}
	resp, err := cl.Do(ctx, client.Request{
		Method: http.MethodHead, Path: route + filepath.Base(file), Header: http.Header{"Want-Repr-Digest": {"sha-256=10"}},
	})
	return err == nil && resp.Header.Get("repr-digest") == "sha-256=:"+base64.StdEncoding.EncodeToString(hash.Sum(nil))+":"
}

// comparison decides which committed files a joining node may keep.
type comparison struct {
	theirs   []nodewire.LedgerChunk // of a node of the service, in order
	snapshot synod.SeqNo            // from which the node begins
	// sameHistory says that the files were committed by the service, under this key or an earlier one.
	sameHistory bool
	isSame      func(file string) bool
}

// usable returns the files to keep, in order. The node fetches what is missing between them.
func (c comparison) usable(own []ledger.Chunk) []ledger.Chunk {
	var kept []ledger.Chunk
	var compared int64
	for _, file := range slices.Backward(own) {
		other, has := c.overlapping(file)
		switch {
		case file.Last > c.snapshot:
			continue
		case !has && c.sameHistory: // this may be the only copy
		case !has || other.Name != filepath.Base(file.File) || other.Size != file.SizeBytes:
			continue
		case compared >= comparedMax:
		case c.isSame(file.File):
			// Each file ends with a signature over all entries before it.
			c.sameHistory = true
			compared += file.SizeBytes
		default:
			continue
		}
		kept = append(kept, file)
	}
	slices.Reverse(kept)
	return kept
}

// overlapping returns the other node's first file with an entry of this one.
func (c comparison) overlapping(file ledger.Chunk) (nodewire.LedgerChunk, bool) {
	i, _ := slices.BinarySearchFunc(c.theirs, file.First, func(other nodewire.LedgerChunk, first synod.SeqNo) int {
		return cmp.Compare(other.End, first)
	})
	if i == len(c.theirs) || c.theirs[i].Start > file.Last {
		return nodewire.LedgerChunk{}, false
	}
	return c.theirs[i], true
}
