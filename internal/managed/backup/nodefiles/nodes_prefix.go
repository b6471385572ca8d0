package nodefiles

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"net/http"
	"path"

	"synod"
	"synod/internal/net/download"
	"synod/internal/store/ledger"
)

const prefixPath = "/node/ledger_chunk/committed_prefix/"

// WithPrefix returns a source like Polled that also has the committed prefix: the committed entries of the ledger
// file that the nodes are still writing. It has the name of that file, ledger_<start>, and grows from one
// list to the next.
func (s *Nodes) WithPrefix() Source { return prefixed{s} }

type prefixed struct{ *Nodes }

// Ledger implements Source.
func (s prefixed) Ledger(ctx context.Context, from synod.SeqNo) ([]File, error) {
	files, err := s.Polled().Ledger(ctx, from)
	if err != nil {
		return nil, err
	}
	next := after(files, max(from, 1))
	err = s.each(ctx, func(address string, _ bool) (bool, error) {
		found, err := s.prefix(ctx, address, next)
		files = append(files, found...)
		return err == nil, err
	})
	return files, err
}

// prefix returns the committed prefix of a node that begins with an entry, if it has one.
func (s prefixed) prefix(ctx context.Context, address string, start synod.SeqNo) ([]File, error) {
	ctx, cancel := context.WithTimeout(ctx, s.stall)
	defer cancel()
	resp, err := s.get(ctx, http.MethodGet, address, fmt.Sprintf("/node/ledger_chunk?since=%d&include_committed_prefix=true", start), nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusBadRequest && resp.StatusCode != http.StatusNotFound {
		return nil, download.Refusal(resp)
	}
	// Only the name counts: the node's published address may be for other clients.
	name, ok := ledger.ParsePrefixName(path.Base(resp.Header.Get("location")))
	if !ok || name.Start != start {
		return nil, nil // if the file has just been completed, the next list has it
	}
	size, err := s.prefixSize(ctx, address, name)
	if size == 0 {
		return nil, err
	}
	f := s.file(prefixPath, name.String(), size)
	f.Name = ledger.Name{Start: start}.String()
	f.excerpt = func(ctx context.Context, x ledger.Excerpt) iter.Seq2[ledger.Placed, error] {
		return s.prefixExcerpt(ctx, name, size, x)
	}
	return []File{f}, nil
}

// A node reads all of a prefix for its digest, even for a request of one byte. So the next two functions never name the
// whole open file if a piece of it is enough.

// prefixSize returns the size of a prefix, or 0 if the node at an address cannot send it.
func (s prefixed) prefixSize(ctx context.Context, address string, name ledger.PrefixName) (int64, error) {
	k := &s.known
	k.mu.Lock()
	earlier, size := k.prefix, k.prefixBytes
	k.mu.Unlock()
	if earlier == name {
		return size, nil
	}
	added := ledger.PrefixName{Start: earlier.End + 1, End: name.End}
	if earlier.Start != name.Start || earlier.End > name.End {
		added, size = name, ledger.ChunkHeaderSize
	}
	piece, err := s.prefixOf(ctx, address, added)
	if piece == nil {
		return 0, err
	}
	size += piece.SizeBytes - ledger.ChunkHeaderSize
	k.mu.Lock()
	defer k.mu.Unlock()
	k.prefix, k.prefixBytes = name, size
	return size, nil
}

// prefixExcerpt reads some entries of a prefix of size bytes, from the piece that begins with the first of them.
func (s prefixed) prefixExcerpt(ctx context.Context, name ledger.PrefixName, size int64, x ledger.Excerpt) iter.Seq2[ledger.Placed, error] {
	return func(yield func(ledger.Placed, error) bool) {
		first, last := x.Range(name.Start, name.End)
		if last < first {
			return
		}
		piece, err := s.Piece(ctx, first, name.End)
		if piece == nil {
			yield(ledger.Placed{}, cmp.Or(err, fmt.Errorf("no node can send the transactions %d to %d", first, name.End)))
			return
		}
		r := remoteFile{ctx, s.Nodes, prefixPath + ledger.PrefixName{Start: first, End: name.End}.String(), piece.SizeBytes}
		skipped := size - piece.SizeBytes - ledger.PositionSize*int64(first-name.Start) //nolint:gosec // only shown
		for e, err := range x.Read(r, r.size, first) {
			e.Offset += skipped
			if !yield(e, err) {
				return
			}
		}
	}
}

// Piece implements PieceSource.
func (s *Nodes) Piece(ctx context.Context, start, end synod.SeqNo) (found *File, err error) {
	err = s.each(ctx, func(address string, _ bool) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, s.stall)
		defer cancel()
		f, err := s.prefixOf(ctx, address, ledger.PrefixName{Start: start, End: end})
		found = f
		return found != nil, err
	})
	if found != nil {
		found.Name = ledger.Name{Start: start, End: end, Committed: true}.String()
	}
	return found, err
}

// prefixOf returns a committed prefix, or nil if the node at an address cannot send it.
func (s *Nodes) prefixOf(ctx context.Context, address string, name ledger.PrefixName) (*File, error) {
	head, err := s.get(ctx, http.MethodHead, address, prefixPath+name.String(), nil)
	if err != nil {
		return nil, err
	}
	defer head.Body.Close() //nolint:errcheck // it is empty
	if isAbsent(head) {
		return nil, nil //nolint:nilnil // there is none
	}
	if head.StatusCode != http.StatusOK || head.ContentLength <= 0 || head.ContentLength > nodeChunkMax {
		return nil, fmt.Errorf("%s: status %d, %d bytes", name, head.StatusCode, head.ContentLength)
	}
	return new(s.file(prefixPath, name.String(), head.ContentLength)), nil
}
