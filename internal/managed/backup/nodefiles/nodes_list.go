package nodefiles

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"synod"
	"synod/internal/managed/backup/copying"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
)

// There are two ways to learn of a node's ledger files: its list, and one request for each file, which is a walk.
// A few new files are found by a walk. So are the files of a node whose list fails.

const (
	// nodeListMax bounds one response with a list of ledger files, in bytes; about 500,000 files.
	nodeListMax = 64 << 20
	// shortWalkMax bounds the files of a walk before the list is tried.
	shortWalkMax = 64
)

// Ledger implements Source. It asks further nodes only if the first ones lack files.
func (s *Nodes) Ledger(ctx context.Context, from synod.SeqNo) ([]File, error) {
	var all []File
	var unlisted []string
	var done bool
	err := s.each(ctx, func(address string, alone bool) (bool, error) {
		if from > 1 {
			found, ended := s.walk(ctx, address, from, alone, shortWalkMax)
			if ended {
				all, done = mergeLedgers(append(all, found...)), true
				return true, nil
			}
		}
		found, err := s.chunks(ctx, address, from)
		if err != nil {
			unlisted = append(unlisted, address)
			return false, err
		}
		all = mergeLedgers(append(all, found...))
		_, missing := Follow(all, from)
		done = missing == 0
		return done, nil
	})
	if done && len(unlisted) == 0 || ctx.Err() != nil {
		return all, err
	}
	// A node with a list may have few files only because it has just joined.
	walked := s.walkAll(ctx, unlisted, all, from)
	if len(walked) > len(all) {
		return walked, ctx.Err()
	}
	return all, err
}

// walkAll continues the known files from an entry on, as far as the nodes at some addresses together have them.
func (s *Nodes) walkAll(ctx context.Context, addresses []string, known []File, from synod.SeqNo) []File {
	for i, idle := 0, 0; idle < len(addresses) && len(known) < copying.FilesMax; i++ {
		next := from
		if len(known) > 0 { // from may be in the middle of the first file
			first, _ := CommittedChunk(known[0].Name)
			gapless, _ := Follow(known, min(from, first.Start))
			if len(gapless) > 0 {
				last, _ := CommittedChunk(gapless[len(gapless)-1].Name)
				next = last.End + 1
			}
		}
		found, _ := s.walk(ctx, addresses[i%len(addresses)], next, false, copying.FilesMax-len(known))
		more := mergeLedgers(append(found, known...))
		idle++
		if len(more) > len(known) {
			known, idle = more, 1
		}
	}
	return known
}

// walk asks a node for its committed ledger files from an entry on, one by one, and for at most limit of them. ended is
// false unless these are all.
func (s *Nodes) walk(ctx context.Context, address string, from synod.SeqNo, alone bool, limit int) (found []File, ended bool) {
	const base = "/node/ledger_chunk/"
	var shown copying.Listing
	for range limit {
		status, name, _ := s.peek(ctx, http.MethodGet, address, fmt.Sprintf("/node/ledger_chunk?since=%d", from))
		if status == http.StatusNotFound { // at a gap, a node redirects to another one, if there is one
			return found, !alone || s.unfinished(ctx, address, from)
		}
		n, ok := CommittedChunk(name)
		if !ok || n.Start > from || n.End < from {
			break
		}
		status, _, size := s.peek(ctx, http.MethodHead, address, base+name)
		if status != http.StatusOK || size <= 0 || size > nodeChunkMax {
			break
		}
		found, from = append(found, s.file(base, name, size)), n.End+1
		shown.Add(ctx, 1, size)
	}
	return found, false
}

// unfinished reports whether an entry is not committed yet, or is in the file that a node is still writing.
func (s *Nodes) unfinished(ctx context.Context, address string, entry synod.SeqNo) bool {
	var commit struct {
		ID *synod.TxID `json:"transaction_id"`
	}
	body, err := s.read(ctx, address, "/node/commit", 1<<10)
	if err == nil && json.Unmarshal(body, &commit) == nil && commit.ID != nil && commit.ID.SeqNo < entry {
		return true
	}
	_, name, _ := s.peek(ctx, http.MethodGet, address, fmt.Sprintf("/node/ledger_chunk?since=%d&include_committed_prefix=true", entry))
	_, ok := ledger.ParsePrefixName(name)
	return ok
}

// peek returns the status of a response, the file to which it redirects, and its size. Without a response, the status is 0.
func (s *Nodes) peek(ctx context.Context, method, address, path string) (status int, name string, size int64) {
	ctx, cancel := context.WithTimeout(ctx, s.stall)
	defer cancel()
	resp, err := s.get(ctx, method, address, path, nil)
	if err != nil {
		return 0, "", 0
	}
	defer resp.Body.Close()
	if _, err := io.Copy(io.Discard, io.LimitReader(resp.Body, 4<<10)); err != nil { // keeps the connection
		return 0, "", 0
	}
	name = resp.Header.Get("location")
	return resp.StatusCode, name[strings.LastIndex(name, "/")+1:], resp.ContentLength
}

// chunks returns the committed ledger files in the list of one node, with entries from the sequence number from on.
func (s *Nodes) chunks(ctx context.Context, address string, from synod.SeqNo) ([]File, error) {
	var shown copying.Listing
	get := func(ctx context.Context, path string, out any) ([]byte, error) {
		body, err := s.read(ctx, address, path, nodeListMax)
		if err != nil {
			return nil, err
		}
		shown.Add(ctx, bytes.Count(body, []byte("{")), int64(len(body))) // about one for each file
		return body, json.Unmarshal(body, out)
	}
	list, err := nodewire.ReadLedgerChunks(ctx, get, from)
	if err != nil {
		return nil, fmt.Errorf("list of ledger files: %w", err)
	}
	var found []File
	for _, c := range list {
		n, ok := CommittedChunk(c.Name)
		if !ok || c.Size <= 0 || c.Size > nodeChunkMax {
			return nil, fmt.Errorf("list of ledger files: invalid file %.100q of %d bytes", c.Name, c.Size)
		}
		if n.End >= from {
			found = append(found, s.file("/node/ledger_chunk/", c.Name, c.Size))
		}
	}
	return found, nil
}
