package bench

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"time"
)

// loneWriteBytes is about what a lone write and its signature add to the ledger.
const loneWriteBytes = 2200

// floor returns the time that no lone write can beat: one sync, one round trip of the client, and with
// several nodes one more between them. The nodes sync at the same time.
func (s *Suite) floor(ctx context.Context, nodes int) (time.Duration, error) {
	sync, err := syncTime(s.Scratch)
	if err != nil {
		return 0, err
	}
	trip, err := roundTripTime(ctx)
	if nodes > 1 {
		trip *= 2
	}
	return sync + trip, err
}

// syncTime overwrites a part of a file, so that a sync needs no change of the file's size.
func syncTime(dir string) (time.Duration, error) {
	f, err := os.CreateTemp(dir, "sync")
	if err != nil {
		return 0, err
	}
	data := make([]byte, loneWriteBytes)
	took, err := medianTime(func() error {
		_, err := f.WriteAt(data, 0)
		return errors.Join(err, f.Sync())
	})
	return took, errors.Join(err, f.Close(), os.Remove(f.Name()))
}

func roundTripTime(ctx context.Context) (time.Duration, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	near, err := (&net.Dialer{}).DialContext(ctx, "tcp", l.Addr().String())
	if err != nil {
		return 0, err
	}
	far, err := l.Accept()
	if err != nil {
		return 0, errors.Join(err, near.Close())
	}
	defer far.Close()
	echoed := make(chan error)
	// Goroutine: it ends when near is closed.
	go func() {
		_, err := io.Copy(far, far)
		echoed <- err
	}()
	data := make([]byte, len(message))
	took, err := medianTime(func() error {
		_, err := near.Write(data)
		if err == nil {
			_, err = io.ReadFull(near, data)
		}
		return err
	})
	return took, errors.Join(err, near.Close(), <-echoed)
}

func medianTime(step func() error) (time.Duration, error) {
	times := make([]time.Duration, 200)
	for i := range times {
		began := time.Now()
		err := step()
		if err != nil {
			return 0, err
		}
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return quantile(times, 0.5), nil
}
