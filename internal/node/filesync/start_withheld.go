package filesync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/node/join"
	"synod/internal/store/snapshot"
)

const (
	// keepEvery is the time between two requests of KeepWithheld. A node spares a snapshot for longer after each request.
	keepEvery = 20 * time.Second
	// withheldPatience is how long a trusted node repeats a failed fetch, and withheldPause the time between two attempts.
	// The node cannot change to another snapshot, and a new node would need a new vote.
	withheldPatience = time.Minute
	withheldPause    = 250 * time.Millisecond
)

// chooseWithheld chooses a snapshot by its digest. The content follows when the service trusts this node.
func (s *StartSnapshot) chooseWithheld(ctx context.Context, w *join.WithheldError) {
	s.withheld = w
	s.Seqno = w.Name.SeqNo
	s.Digest = w.Digest
	s.Log.Info(ctx, "Joining from snapshot, which follows after the vote", slog.String("url", w.URL), slog.Uint64("seqno", uint64(s.Seqno)))
}

// KeepWithheld is for a node that waits for votes. It asks for the chosen snapshot now and then, so that
// files_cleanup.max_snapshots spares the file. It fails if the file is gone, so that nobody votes in vain.
func (s *StartSnapshot) KeepWithheld(ctx context.Context, client *http.Client) error {
	if s.withheld == nil || time.Since(s.kept) < keepEvery {
		return nil
	}
	s.kept = time.Now()
	req, err := http.NewRequestWithContext(ctx, http.MethodHead, s.withheld.URL, nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil //nolint:nilerr // that node may be back in time
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusNotFound {
		return s.lost(errors.New("that node no longer has it"))
	}
	return nil
}

// FetchWithheld fetches the chosen snapshot, unless this node has it. The service must trust this node.
func (s *StartSnapshot) FetchWithheld(ctx context.Context) error {
	if s.withheld == nil {
		return nil
	}
	end := time.Now().Add(withheldPatience)
	err := s.fetch(ctx, s.withheld.URL)
	for mayPass(err) && time.Now().Before(end) && ctx.Err() == nil {
		_ = ctxtime.Sleep(ctx, withheldPause) // the next request fails at once
		err = s.fetch(ctx, s.withheld.URL)
	}
	if err != nil {
		return s.lost(err)
	}
	s.File, err = s.Snapshots.Open(s.withheld.Name.String())
	if err != nil {
		return s.lost(err)
	}
	return nil
}

// mayPass reports whether a fetch has failed for a reason that can pass.
func mayPass(err error) bool {
	return err != nil && !errors.Is(err, join.ErrNoSnapshot) && !errors.Is(err, snapshot.ErrReplaced) && !errors.Is(err, snapshot.ErrDigest)
}

func (s *StartSnapshot) lost(cause error) error {
	return fmt.Errorf("cannot fetch %s, the snapshot with which this node has asked to join: %w. Remove this node from the service, and start a new one", s.withheld.URL, cause)
}
