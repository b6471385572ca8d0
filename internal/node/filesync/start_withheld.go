package filesync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/node/join"
	"synod/internal/store/snapshot"
)

// A joining node chooses its snapshot before the vote, and gets the content after it. A vote can take days. Meanwhile the
// file's node can end, and retention or max_snapshots can remove the file. The joining node then changes to a newer
// snapshot, and asks to join again; see join.From.

const (
	// requestPauseMin is the first pause between two requests for a new snapshot. It doubles up to requestPauseMax,
	// because a large snapshot takes long to write.
	requestPauseMin = 10 * time.Second
	requestPauseMax = 10 * time.Minute
)

// ErrAskAgain means that the node has no snapshot yet with which it could use the response to its join request.
var ErrAskAgain = errors.New("the snapshot with which this node has asked to join is not available")

// withheldSnapshot is a chosen snapshot whose content the node does not have yet.
type withheldSnapshot struct {
	*join.WithheldError
	isGone bool // from its URL

	nextRequest  time.Time
	requestPause time.Duration
}

// chooseWithheld chooses a snapshot by its digest. The content follows when the service trusts this node.
func (s *StartSnapshot) chooseWithheld(ctx context.Context, w *join.WithheldError) {
	s.withheld = &withheldSnapshot{WithheldError: w}
	s.choose(w.Name.SeqNo, w.Digest)
	s.Log.Info(ctx, "Joining from snapshot, which follows after the vote", slog.String("url", w.URL), slog.Uint64("seqno", uint64(s.Seqno())))
}

// From returns what the next join request says about the snapshot.
func (s *StartSnapshot) From() join.From { return join.From{After: s.Seqno(), Changed: s.changed} }

// ChooseNewer is for a node whose withheld snapshot the service has refused as too old. It reports whether the node has
// found a newer one.
func (s *StartSnapshot) ChooseNewer(ctx context.Context, target string) bool {
	before := s.Seqno()
	if s.withheld != nil {
		s.Log.WarnIfFailed(ctx, "failed to find a newer snapshot", s.takeNewest(ctx, target))
	}
	return s.Seqno() > before
}

// FetchWithheld fetches the chosen snapshot, unless this node has it. The service must trust this node. After
// ErrAskAgain, the node must send another join request, and then call FetchWithheld again.
func (s *StartSnapshot) FetchWithheld(ctx context.Context, target string) error {
	w := s.withheld
	if w == nil {
		return nil
	}
	if !w.isGone {
		name, _, err := s.fetch(ctx, w.URL, w.Digest)
		if err == nil {
			return s.open(name.String())
		}
		if isFinal(err) {
			return err
		}
		_, mayLearn := errors.AsType[*join.WithheldError](err) // that node does not know of the vote yet
		w.isGone = !mayLearn
	}
	err := s.takeNewest(ctx, target)
	switch {
	case isFinal(err):
		return err
	case err != nil:
		s.requestSnapshot(ctx, target)
		return fmt.Errorf("%w: %w", ErrAskAgain, err)
	case s.withheld != nil || s.Seqno() != w.Name.SeqNo:
		return ErrAskAgain
	}
	return nil
}

// isFinal reports whether no other attempt should follow a failed fetch.
func isFinal(err error) bool { return errors.Is(err, snapshot.ErrReplaced) || localFault(err) }

// takeNewest takes the primary's newest snapshot, if that is the chosen one or a newer one.
func (s *StartSnapshot) takeNewest(ctx context.Context, target string) error {
	chosen := s.Seqno()
	// One less, because since is exclusive on some interfaces.
	name, digest, err := s.fetch(ctx, fmt.Sprintf("https://%s/node/snapshot?since=%d", target, chosen-1), [32]byte{})
	w, isWithheld := errors.AsType[*join.WithheldError](err)
	switch {
	case isWithheld && w.Name.SeqNo > chosen:
		s.changed = true
		s.chooseWithheld(ctx, w)
		return nil
	case err != nil:
		return err
	case name.SeqNo > chosen:
		s.changed = true
		s.choose(name.SeqNo, digest)
		s.Log.Info(ctx, "Joining from a newer snapshot", slog.Uint64("seqno", uint64(name.SeqNo)))
	case digest != s.Digest: // a join request names only the seqno, so the service could not tell the two apart
		return snapshot.ErrReplaced
	}
	return s.open(name.String())
}

func (s *StartSnapshot) choose(seqno synod.SeqNo, digest [32]byte) {
	s.seqno.Store(uint64(seqno))
	s.Digest = digest
}

// open makes a fetched file the chosen snapshot.
func (s *StartSnapshot) open(name string) (err error) {
	s.withheld = nil
	s.File, err = s.Snapshots.Open(name)
	return err
}

// requestSnapshot asks the primary to write a snapshot. Only primaries write them, so a new primary may have none.
func (s *StartSnapshot) requestSnapshot(ctx context.Context, target string) {
	w := s.withheld
	if w == nil || time.Now().Before(w.nextRequest) {
		return
	}
	err := s.client.RequestSnapshot(ctx, target)
	if err != nil {
		s.Log.WarnIfFailed(ctx, "failed to request a snapshot; members can propose trigger_snapshot", err)
		return
	}
	w.requestPause = backoff.Next(w.requestPause, requestPauseMin, requestPauseMax)
	w.nextRequest = time.Now().Add(w.requestPause)
}
