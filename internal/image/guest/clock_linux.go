package guest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sys/unix"

	"synod/internal/base/ctxtime"
	"synod/internal/image/clock"
	"synod/internal/image/launch"
	"synod/internal/node/config"
)

const (
	// timeWait is how long a boot starts new attempts to get the time, and timeRetry the pause between two.
	timeWait, timeRetry = 20 * time.Second, 4 * time.Second
	// timeInterval is the time between two measurements afterwards. Public servers allow no shorter one.
	timeInterval = 64 * time.Second
	// slewMax is the largest offset that is corrected gradually, by 0.5 ms a second. A larger one would
	// last for more than a quarter of an hour, so the clock is stepped.
	slewMax = 500 * time.Millisecond
)

// timekeeper corrects the clock. Its functions are those that a test replaces.
type timekeeper struct {
	log     *slog.Logger
	measure func(context.Context) (clock.Measurement, error)
	adjust  func(*unix.Timex) (int, error)
	file    string // for the node's metrics

	synchronized bool // by the last attempt
	ignoring     bool // some server, in the last attempt
}

// startClock sets the clock before the node starts, and keeps it right afterwards. t can be nil.
func (m *machine) startClock(ctx context.Context, t *launch.Time) error {
	if t == nil {
		m.log.LogAttrs(ctx, slog.LevelInfo, "the launch document names no time servers, so nothing corrects the host's clock")
		return nil
	}
	servers, err := clock.New(t)
	if err != nil {
		return err
	}
	k := &timekeeper{log: m.log, measure: servers.Measure, adjust: unix.Adjtimex, file: config.ImageClockFile}
	err = k.boot(ctx, t.Required)
	if err != nil {
		return err
	}
	// Goroutine: corrects the clock until the machine stops.
	go k.keep(ctx)
	return nil
}

// boot steps the clock. It gives up after timeWait, so that an outage of the servers does not keep
// a node from returning, unless members want that.
func (k *timekeeper) boot(ctx context.Context, required bool) error {
	start := time.Now() // its monotonic reading does not follow a step
	err := k.correct(ctx, 0)
	for err != nil && time.Since(start) < timeWait {
		stopped := ctxtime.Sleep(ctx, timeRetry)
		if stopped != nil {
			return context.Cause(ctx)
		}
		err = k.correct(ctx, 0)
	}
	if err != nil && required {
		return fmt.Errorf("no authenticated time, and %s has time.required. Let the machine reach the servers, at TCP port 4460 and their UDP ports: %w", launch.DocumentFile, err)
	}
	if err != nil {
		k.warn(ctx, "no authenticated time: the node starts with the host's clock, and the init keeps asking", err)
	}
	return nil
}

// keep corrects the clock until ctx ends. It logs an outage once.
func (k *timekeeper) keep(ctx context.Context) {
	for ctxtime.Sleep(ctx, timeInterval) == nil {
		was := k.synchronized
		err := k.correct(ctx, slewMax)
		if err != nil && was {
			k.warn(ctx, "no authenticated time: nothing corrects the clock until the servers respond again", err)
		}
	}
}

// correct measures the offset, removes it, and tells the node. It steps if the offset is above limit.
func (k *timekeeper) correct(ctx context.Context, limit time.Duration) error {
	found, err := k.measure(ctx)
	steps := found.Ahead.Abs() > limit
	if err == nil {
		err = k.shift(-found.Ahead, steps)
	}
	if err != nil {
		k.publish(ctx, config.ImageClock{})
		return err
	}
	if steps || !k.synchronized {
		k.log.LogAttrs(ctx, slog.LevelInfo, "the clock follows the time servers", slog.Duration("was_ahead", found.Ahead), slog.Bool("stepped", steps))
	}
	if found.Ignored != nil && !k.ignoring {
		k.warn(ctx, "some time servers do not count", found.Ignored)
	}
	k.ignoring = found.Ignored != nil
	k.publish(ctx, config.ImageClock{Synchronized: true, OffsetSeconds: new(found.Ahead.Seconds())})
	return nil
}

// shift moves the clock, at once or gradually. Both replace what is left of an earlier slew.
func (k *timekeeper) shift(by time.Duration, steps bool) error {
	request := unix.Timex{Modes: unix.ADJ_OFFSET_SINGLESHOT, Offset: by.Microseconds()}
	if steps {
		step := unix.NsecToTimespec(by.Nanoseconds()) // the kernel refuses a negative fraction, and this has none
		request = unix.Timex{Modes: unix.ADJ_SETOFFSET, Time: unix.Timeval{Sec: step.Sec, Usec: step.Nsec / 1000}}
	}
	_, err := k.adjust(&request)
	if err != nil {
		return fmt.Errorf("move the clock by %v: %w", by, err)
	}
	return nil
}

func (k *timekeeper) publish(ctx context.Context, state config.ImageClock) {
	k.synchronized = state.Synchronized
	text, err := json.Marshal(state)
	if err == nil {
		err = replacePublic(k.file, text)
	}
	if err != nil {
		k.warn(ctx, "cannot tell the node the clock's offset", err)
	}
}

func (k *timekeeper) warn(ctx context.Context, what string, err error) {
	k.log.LogAttrs(ctx, slog.LevelWarn, what, slog.String("err", oneLine(err.Error())))
}
