package seat

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/store/ledger"
)

// refetchedMax is the number of bytes that a node may fetch again, without a new snapshot to spare it that.
const refetchedMax = 8 << 20

// snapshot is one that the service offers to new nodes. The zero value stands for none.
type snapshot struct {
	ledger.SnapshotName
	size int64
}

// chooseSnapshot returns the snapshot from which the node will join. A node takes the entries after it only from the
// primary, because a file's name does not prove a commit. If this disk has far more of them than a snapshot is large,
// the host asks for a new one.
func (h *host) chooseSnapshot(ctx context.Context, cl *client.Client, own []ledger.Chunk) (snapshot, error) {
	newest, err := newestSnapshot(ctx, cl)
	if err != nil {
		return snapshot{}, err
	}
	var after int64
	for _, file := range own {
		if max(file.First, file.Last) > newest.SeqNo { // the name of the open file has no last entry
			after += file.SizeBytes
		}
	}
	if after <= max(2*newest.size, refetchedMax) {
		return newest, nil
	}
	next, err := h.takeSnapshot(ctx, cl, newest)
	if err != nil {
		h.say(ctx, slog.LevelWarn, fmt.Sprintf("got no new snapshot, so the node fetches %d bytes again: %v", after, err))
		return newestSnapshot(ctx, cl)
	}
	return next, nil
}

func (h *host) takeSnapshot(ctx context.Context, cl *client.Client, old snapshot) (snapshot, error) {
	err := h.act(ctx, cl, "trigger_snapshot", nil)
	if err != nil {
		return snapshot{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for {
		next, err := newestSnapshot(ctx, cl)
		if err != nil || next.SeqNo > old.SeqNo {
			return next, err
		}
		_ = ctxtime.Sleep(ctx, busyPause) // the next request fails at once
	}
}

func newestSnapshot(ctx context.Context, cl *client.Client) (snapshot, error) {
	resp, err := cl.Do(ctx, client.Request{Method: http.MethodHead, Path: "/node/snapshot"})
	if synod.HasStatus(err, http.StatusNotFound) {
		return snapshot{}, nil
	}
	if err != nil {
		return snapshot{}, fmt.Errorf("find the newest snapshot: %w", err)
	}
	// Without these headers, the node fetches whatever there is.
	name, _ := ledger.ParseSnapshotName(resp.Header.Get("x-ms-ccf-snapshot-name"))
	size, _ := strconv.ParseInt(resp.Header.Get("content-length"), 10, 64)
	return snapshot{name, size}, nil
}
