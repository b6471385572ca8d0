package backup

import (
	"context"
	"fmt"
	"net/http"
	"path"

	"synod"
	"synod/internal/net/download"
	"synod/internal/store/ledger"
)

// WithPrefix returns a source that also has the committed prefix: the committed entries of the ledger
// file that the nodes are still writing. It has the name of that file, ledger_<start>, and grows from one
// list to the next. Nodes of earlier releases provide none.
func (s *Nodes) WithPrefix() Source { return prefixed{s} }

type prefixed struct{ *Nodes }

// Ledger implements Source.
func (s prefixed) Ledger(ctx context.Context, from synod.SeqNo) ([]SourceFile, error) {
	files, err := s.Nodes.Ledger(ctx, from)
	if err != nil {
		return nil, err
	}
	next := max(from, 1)
	if len(files) > 0 {
		last, _ := committedChunk(files[len(files)-1].Name)
		next = last.End + 1
	}
	err = s.each(ctx, func(address string, _ bool) (bool, error) {
		found, err := s.prefix(ctx, address, next)
		files = append(files, found...)
		return err == nil, err
	})
	return files, err
}

// prefix returns the committed prefix of a node that begins with an entry, if it has one.
func (s prefixed) prefix(ctx context.Context, address string, start synod.SeqNo) ([]SourceFile, error) {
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
	f, err := s.prefixOf(ctx, address, name)
	if f == nil {
		return nil, err
	}
	f.Name = ledger.Name{Start: start}.String()
	return []SourceFile{*f}, nil
}

// piece implements pieceSource.
func (s *Nodes) piece(ctx context.Context, start, end synod.SeqNo) (found *SourceFile, err error) {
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
func (s *Nodes) prefixOf(ctx context.Context, address string, name ledger.PrefixName) (*SourceFile, error) {
	const base = "/node/ledger_chunk/committed_prefix/"
	head, err := s.get(ctx, http.MethodHead, address, base+name.String(), nil)
	if err != nil {
		return nil, err
	}
	defer head.Body.Close() //nolint:errcheck // it is empty
	if head.StatusCode == http.StatusNotFound {
		return nil, nil //nolint:nilnil // there is none
	}
	if head.StatusCode != http.StatusOK || head.ContentLength <= 0 || head.ContentLength > nodeChunkMax {
		return nil, fmt.Errorf("%s: status %d, %d bytes", name, head.StatusCode, head.ContentLength)
	}
	return new(s.file(base, name.String(), head.ContentLength)), nil
}
