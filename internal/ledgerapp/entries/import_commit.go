package entries

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
)

// stallsMax is the number of attempts in a row after which a source must have grown.
const stallsMax = 5

// importer writes the entries of one source. The ledger takes each only directly after the one
// before it, so no repeat, rollback or second importer can cause a duplicate or a gap.
type importer struct {
	*Ledger
	source    string
	committed wire.Source // how far the ledger has the source
	writer    string      // of its last entry, if the ledger has recorded that
	seqno     synod.SeqNo // of that entry, if the node tells it
	readAt    synod.TxID  // the ledger's newest transaction at that time
}

// open turns to a source.
func (im *importer) open(ctx context.Context, source string) error {
	im.source = source
	return im.refresh(ctx)
}

// openSource returns a new importer that has read the committed state of a source.
func (l *Ledger) openSource(ctx context.Context, source string) (*importer, error) {
	im := &importer{Ledger: l}
	err := im.open(ctx, source)
	return im, err
}

// refresh waits until all that the source has is committed.
func (im *importer) refresh(ctx context.Context) error {
	var state wire.SourceState
	res, err := im.Read(ctx, path("sources", url.Values{"source": {im.source}}), &state)
	if refusal(err).Status == http.StatusForbidden {
		return hint.Add(err, "an import also reads, to find out which lines the ledger has. "+
			"Ask an administrator for a role that may read and write, such as Contributor. `synod entry append` only writes")
	}
	if err != nil {
		return err
	}
	im.committed = state.Source
	im.writer = state.Writer
	im.seqno = state.SeqNo
	im.readAt = res.TxID
	return nil
}

// commit returns when the source has all these entries, or more. In that case, a later batch compares the digests.
func (im *importer) commit(ctx context.Context, in *input, entries []sourceEntry) error {
	first := entries[0].before.Sequence
	failed := false
	stalls := 0
	var refused *sourceEntry // the first of the last attempt that was not the source's next one
	for {
		was := im.committed
		if was.Sequence < first || stalls == stallsMax {
			return fmt.Errorf("the ledger does not keep the entries after the first %d", was.Sequence)
		}
		done := was.Sequence - first
		if done > 0 && done <= uint64(len(entries)) && entries[done-1].after != was {
			return changed(entries[done-1].line, was)
		}
		if refused != nil && refused.after.Sequence <= was.Sequence {
			err := im.checkOvertaken(ctx, in, *refused)
			if err != nil {
				return err
			}
		}
		if done >= uint64(len(entries)) {
			return nil
		}
		refused = nil
		requests, starts := im.requests(entries[done:], in.Packed)
		if failed {
			// A pipeline fails at an election just as at a refused entry. A single call outlasts an
			// election, so its error is final. CodeSequence only means that the source has moved meanwhile.
			_, err := im.Call(ctx, requests[0])
			if err != nil && refusal(err).Code != wire.CodeSequence {
				return LineError{entries[done].line, err}
			}
			if err != nil {
				refused = starts[0]
			}
			requests, starts = requests[1:], starts[1:]
		}
		taken, err := im.Client().Pipeline(ctx, withOneCommit(requests))
		failed = err != nil
		if refused == nil && failed && refusal(err).Code == wire.CodeSequence {
			refused = starts[taken]
		}
		if err := im.refresh(ctx); err != nil {
			return err
		}
		stalls++
		if im.committed.Sequence > was.Sequence {
			stalls = 0
		}
	}
}

// withOneCommit lets only the last request wait for its commit, which is then that of all. A node executes
// the requests of a connection in turn, so each wait would cost a signature and a sync of the disk.
func withOneCommit(requests []client.Request) []client.Request {
	for i := range requests {
		requests[i].Wait = client.WaitOrdered
		if i == len(requests)-1 {
			requests[i].Wait = client.WaitCommitted
		}
	}
	return requests
}

// requests returns the requests that write entries, and the first entry of each.
func (im *importer) requests(entries []sourceEntry, packed bool) (requests []client.Request, starts []*sourceEntry) {
	for len(entries) > 0 {
		first := entries[0]
		query := url.Values{"source": {im.source}, "sequence": {strconv.FormatUint(first.after.Sequence, 10)}}
		if first.before.Digest != "" {
			query.Set("after", first.before.Digest)
		}
		var pack wire.Pack
		if packed {
			pack = packOf(entries)
		}
		if pack.Len() > 1 {
			// The source then counts the lines. So its state is the same however a file was cut into packs.
			query.Set("packed", "true")
			first.Contents = string(pack.Contents())
		}
		requests = append(requests, appendRequest(first.Entry, query))
		starts = append(starts, &entries[0])
		entries = entries[max(1, pack.Len()):]
	}
	return requests, starts
}

// packOf packs as many of the first entries as fit, and have one collection and the same tags.
func packOf(entries []sourceEntry) (pack wire.Pack) {
	for _, s := range entries {
		alike := s.CollectionID == entries[0].CollectionID && slices.Equal(s.Tags, entries[0].Tags)
		if !alike || !pack.Add([]byte(s.Contents)) {
			break
		}
	}
	return pack
}
