package provision

import (
	"context"
	"errors"
	"sync"
	"time"
)

// repeatErrorAfter is the least time between two log lines with the same error. A worker has several rounds a
// second, so a lasting fault, such as a full disk, would push all other lines out of the log.
const repeatErrorAfter = time.Minute

// logError logs an error that is not the error of a step. what is a constant.
func (w *worker) logError(ctx context.Context, what string, err error) {
	if errors.Is(err, context.Canceled) {
		return // the next process repeats the work
	}
	due := w.logged.admit(what, err.Error())
	if due {
		w.m.o.Log.ErrorContext(ctx, what, "network", w.name, "err", err.Error())
	}
}

// loggedErrors has the last error that was logged with each message.
type loggedErrors struct {
	mu   sync.Mutex
	last map[string]loggedError
}

type loggedError struct {
	text string
	at   time.Time
}

// admit records an error as logged and returns true, unless it repeats a recent line.
func (l *loggedErrors) admit(what, text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.last[what]
	if last.text == text && time.Since(last.at) < repeatErrorAfter {
		return false
	}
	if l.last == nil {
		l.last = map[string]loggedError{}
	}
	l.last[what] = loggedError{text, time.Now()}
	return true
}
