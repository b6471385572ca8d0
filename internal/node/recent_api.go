package node

import (
	"bytes"
	"errors"

	"synod"
	"synod/app"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// entriesBytesMax bounds the entries in one answer, in bytes. A single larger entry is still sent.
const entriesBytesMax = 4 << 20

// apiRequests lists the last requests to the application. Messages of exceptions disappear as soon as
// members no longer allow them.
func (n *Node) apiRequests(c *app.Context) error {
	options, _, err := tables.GetJSON[tables.JSRuntimeOptions](c.Tx(), tables.JSRuntime, tables.UnitKey())
	if err != nil {
		return err
	}
	return c.JSON(map[string]any{"requests": n.front.Recent(options.LogExceptionDetails), "log_exception_details": options.LogExceptionDetails})
}

// apiEntries serves committed entries, also those whose chunk is not complete yet. The answer has the
// format of such a chunk.
func (s *fileServer) apiEntries(c *app.Context) error {
	if err := s.mayReadChunks(c); err != nil {
		return err
	}
	since, err := queryNumber(c, "since", true)
	if err != nil {
		return err
	}
	parts := [][]byte{make([]byte, 8)} // the header of a chunk without a table of positions
	if committed := s.replica.Committed().SeqNo; synod.SeqNo(since) <= committed {
		entries, err := s.replica.Entries(synod.SeqNo(since), committed, entriesBytesMax)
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
