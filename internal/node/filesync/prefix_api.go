package filesync

import (
	"bytes"
	"errors"

	"synod"
	"synod/app"
	"synod/internal/store/ledger"
)

// PrefixPath is where committed prefixes are, below /node (CCF:
// src/node/rpc/file_serving_handlers.h).
const PrefixPath = "/ledger_chunk/committed_prefix/"

// wantsPrefix reports whether a client accepts a committed prefix in place of a chunk.
func wantsPrefix(c *app.Context) (bool, error) {
	text, ok := c.Query("include_committed_prefix")
	if ok && text != "true" && text != "false" {
		return false, synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse value '%s' as bool in parameter 'include_committed_prefix'", text)
	}
	return text == "true", nil
}

// temporary marks the result of a redirect as valid only now, because the next commit changes it.
func temporary(c *app.Context, redirected error) error {
	c.SetHeader("cache-control", "no-store")
	var wire *synod.Error
	switch {
	case redirected == nil:
		c.Status(307)
	case errors.As(redirected, &wire) && wire.Status == 308:
		wire.Status = 307
	}
	return redirected
}

// ServePrefix serves committed entries whose chunk need not be complete.
func (s *FileServer) ServePrefix(c *app.Context) error {
	if err := s.mayReadChunks(c); err != nil {
		return err
	}
	c.SetHeader("cache-control", "no-store")
	name, ok := ledger.ParsePrefixName(c.Path("chunk_name"))
	if !ok {
		return synod.Errorf(400, synod.CodeInvalidResourceName, "%s is not a valid committed ledger prefix name", c.Path("chunk_name"))
	}
	p, err := s.Ledger.OpenPrefix(name, s.Replica.Committed().SeqNo)
	if errors.Is(err, ledger.ErrNotFound) {
		return synod.Errorf(404, synod.CodeResourceNotFound, "This node cannot provide committed ledger prefix %s", name)
	}
	if err != nil {
		return err
	}
	c.SetHeader("x-ms-ccf-ledger-chunk-kind", "committed-prefix")
	return sendChunk(c, &sentFile{name: name.String(), size: p.Size(), digests: &s.chunkDigests, open: func() (file, error) { return p, nil }})
}

// entriesBytesMax bounds the entries in one response, in bytes. A single larger entry is still sent.
const entriesBytesMax = 4 << 20

// ServeEntries serves committed entries, also those whose chunk is not complete yet. The response has the
// format of such a chunk. Unlike a prefix, it takes one request and is small enough for a reader's memory.
func (s *FileServer) ServeEntries(c *app.Context) error {
	if err := s.mayReadChunks(c); err != nil {
		return err
	}
	since, err := queryNumber(c, "since", true)
	if err != nil {
		return err
	}
	parts := [][]byte{make([]byte, 8)} // the header of a chunk without a table of positions
	if committed := s.Replica.Committed().SeqNo; synod.SeqNo(since) <= committed {
		entries, err := s.Replica.Entries(synod.SeqNo(since), committed, entriesBytesMax)
		if since == 0 || errors.Is(err, ledger.ErrNotFound) {
			return synod.Errorf(404, synod.CodeResourceNotFound, "This node does not have entry %d. Ask another node.", since)
		}
		if err != nil {
			return err
		}
		parts = append(parts, entries...)
	}
	c.SetHeader("content-type", "application/octet-stream")
	c.Response().Body = bytes.Join(parts, nil)
	return nil
}
