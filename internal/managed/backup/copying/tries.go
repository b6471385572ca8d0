package copying

import (
	"context"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
)

const (
	// TriesMax bounds the attempts without progress.
	TriesMax = 4
	// triesPause is the time before the second attempt; it doubles for each further attempt.
	triesPause    = 200 * time.Millisecond
	triesPauseMax = time.Second
)

// Rest waits before the next attempt. It returns false if ctx has ended.
func Rest(ctx context.Context, try int) bool {
	return ctxtime.Sleep(ctx, backoff.Pause(try-1, triesPause, triesPauseMax)) == nil
}
