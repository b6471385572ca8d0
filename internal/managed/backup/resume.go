package backup

import (
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"strings"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
)

// The longer a copy takes, the more likely it is interrupted. If it then began again, a large ledger would never get
// its backup. So a large copy waits for a store that is out of reach, and uses the files of an earlier attempt.

const (
	// largeCopyBytes is the size from which a copy does that. A smaller one saves the requests, and reports a fault at once.
	largeCopyBytes = 16 << 20
	// outageTries bounds the attempts at one step of a large copy. Their pauses add up to about ten minutes.
	outageTries    = 25
	outagePauseMax = 30 * time.Second
)

// outlast calls do until the store is within reach. copyBytes is the size of the copy of which do is a step.
func outlast(ctx context.Context, copyBytes int64, do func() error) error {
	for try := 1; ; try++ {
		err := do()
		unreachable := errors.As(err, new(*url.Error)) || errors.As(err, new(*net.OpError))
		if !unreachable || copyBytes < largeCopyBytes || try == outageTries {
			return err
		}
		progress.Report(ctx, progress.Status{Step: "waiting for the backup store"})
		interrupted := ctxtime.Sleep(ctx, backoff.Pause(try-1, time.Second, outagePauseMax))
		if interrupted != nil {
			return errors.Join(err, interrupted)
		}
	}
}

// copier stores the new files of a backup.
type copier struct {
	st         backupstore.Store
	meter      *progress.Meter
	totalBytes int64
	sentBytes  int64 // without the files that the store already had
	caughtUp   bool  // no earlier attempt has come as far as this one
}

// mayHaveMore reports whether it is worth asking the store for the files of an earlier attempt.
func (c *copier) mayHaveMore() bool { return c.totalBytes >= largeCopyBytes && !c.caughtUp }

// alreadyHas reports whether an earlier attempt has stored a file of the nodes, and returns its SHA-256 in hex. It asks
// a node for the digest, so the file need not be fetched again. After any error, the copy goes the ordinary way.
func (c *copier) alreadyHas(ctx context.Context, key string, file item, moved io.Writer) (sum string, has bool) {
	if !c.mayHaveMore() || file.check != nil {
		return "", false
	}
	sum, err := file.AnnouncedDigest(ctx)
	if err != nil {
		return "", false
	}
	same, err := File{SizeBytes: file.SizeBytes, SHA256: sum}.isIn(ctx, c.st, key, moved)
	return sum, same && err == nil
}

// store makes sure that the store has r, which is the file want, under key. moved gets the bytes that travel.
func (c *copier) store(ctx context.Context, key string, r io.ReaderAt, want File, moved io.Writer) error {
	// moved counts a file only once. A further transfer of it is progress too.
	recount := func() { moved = metered{progress.Begin(ctx, "copying "+want.Path+" again", 0)} }
	if c.mayHaveMore() {
		same, err := want.isIn(ctx, c.st, key, moved)
		if err == nil && same {
			return nil
		}
		if !errors.Is(err, backupstore.ErrNotFound) {
			recount()
		} else if !isSnapshot(want) { // the nodes may have a newer snapshot by now
			c.caughtUp = true
		}
	}
	c.sentBytes += want.SizeBytes
	return outlast(ctx, c.totalBytes, func() error {
		err := putChecked(ctx, c.st, key, r, want, moved)
		if err != nil {
			recount()
		}
		return err
	})
}

// Resume prepares a Create that a stopped server may have begun, and returns About.Series for it. It removes what
// Create cannot use. Ledger files in the series of an earlier backup stay anyway.
func Resume(ctx context.Context, st backupstore.Store, name, network string) (series string, err error) {
	_, err = Read(ctx, st, name)
	if !errors.Is(err, backupstore.ErrNotFound) {
		return "", err
	}
	all, err := claims(ctx, st, func(c claim) bool { return strings.HasPrefix(c.series, seriesPrefix(network)) })
	if err != nil {
		return "", err
	}
	users := map[string]int{}
	for _, c := range all {
		users[c.series]++
		if c.backup == name {
			series = c.series
		}
	}
	if users[series] != 1 {
		return "", DropPartial(ctx, st, name)
	}
	backupstore.AbortUploads(ctx, st, seriesDir(series))
	return series, nil
}
