// Package shortage recognizes the errors that end when a machine has disk space, file descriptors or
// memory again, and lists the parts of a program that wait for that.
//
// What it is not: it does not wait or retry. Each part knows what it must do again.
package shortage

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"syscall"
)

// These errors name what is short. They have no path or address, so everybody may read them.
var (
	ErrDisk   = errors.New("the disk is full or nearly full")
	ErrFiles  = errors.New("too many files are open")
	ErrMemory = errors.New("the system is out of memory")
)

// Cause returns ErrDisk, ErrFiles or ErrMemory if err comes from such a shortage, and otherwise nil.
func Cause(err error) error {
	is := func(target error) bool { return errors.Is(err, target) }
	switch {
	case err == nil:
		return nil
	case is(ErrDisk), is(syscall.ENOSPC), is(syscall.EDQUOT):
		return ErrDisk
	case is(ErrFiles), is(syscall.EMFILE), is(syscall.ENFILE):
		return ErrFiles
	case is(ErrMemory), is(syscall.ENOMEM), is(syscall.ENOBUFS):
		return ErrMemory
	}
	return nil
}

// Pause is a part that waits for a shortage to end.
type Pause struct {
	Part   string `json:"part"`
	Reason string `json:"reason"`
}

// Pauses lists the parts that wait. It is safe for concurrent use. A nil *Pauses lists nothing.
type Pauses struct {
	log *slog.Logger

	mu     sync.Mutex
	causes map[string]error // guarded by mu; by part
}

// NewPauses returns an empty list, which logs when a part pauses and when it continues.
func NewPauses(log *slog.Logger) *Pauses {
	return &Pauses{log: log, causes: map[string]error{}}
}

// Record takes the result of a part's last attempt. The part is paused if err comes from a shortage,
// and until it has another result.
func (p *Pauses) Record(ctx context.Context, part string, err error) {
	if p == nil {
		return
	}
	cause := Cause(err)
	p.mu.Lock()
	defer p.mu.Unlock()
	wasPaused := p.causes[part] != nil
	if cause == nil {
		delete(p.causes, part)
	} else {
		p.causes[part] = cause
	}
	switch {
	case cause != nil && !wasPaused:
		p.log.LogAttrs(ctx, slog.LevelWarn, "paused until a shortage ends", slog.String("part", part), slog.String("err", err.Error()))
	case err == nil && wasPaused:
		p.log.LogAttrs(ctx, slog.LevelInfo, "continuing after a shortage", slog.String("part", part))
	}
}

// List returns the paused parts, sorted by name. It is never nil.
func (p *Pauses) List() []Pause {
	list := []Pause{}
	if p == nil {
		return list
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, part := range slices.Sorted(maps.Keys(p.causes)) {
		list = append(list, Pause{Part: part, Reason: p.causes[part].Error()})
	}
	return list
}
