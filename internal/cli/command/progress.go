package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"synod/internal/base/printable"
	"synod/internal/base/progress"
)

const (
	// quietFor is how long a command may work before it shows progress.
	quietFor = 2 * time.Second
	// linesEvery is the time between two lines of one step, if they go to a file or a pipe.
	linesEvery = 5 * time.Second
	eraseLine  = "\r\x1b[K"
)

// IsTerminal reports whether a stream leads to a person.
func IsTerminal(stream any) bool {
	f, ok := stream.(interface{ Stat() (os.FileInfo, error) })
	if !ok {
		return false
	}
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

// ShowProgress returns a context whose meters appear on standard error. A terminal gets one line that
// changes. Any other output erases it first, so ShowProgress replaces env's writers. Call end last.
func ShowProgress(ctx context.Context, env *Env) (_ context.Context, end func()) {
	return showProgress(ctx, env, IsTerminal(env.Stderr) && env.Getenv("TERM") != "dumb" && env.Getenv("TERM") != "")
}

func showProgress(ctx context.Context, env *Env, terminal bool) (context.Context, func()) {
	d := &display{out: env.Stderr, terminal: terminal, began: time.Now()}
	if terminal {
		env.Stdout, env.Stderr = erasing{d, env.Stdout}, erasing{d, env.Stderr}
	}
	return progress.Listen(ctx, d.show), d.erase
}

type display struct {
	out      io.Writer
	terminal bool
	began    time.Time

	mu      sync.Mutex
	step    string    // guarded by mu: of the last line
	shown   time.Time // guarded by mu
	visible bool      // guarded by mu: the cursor is after a line of progress
}

func (d *display) show(s progress.Status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case time.Since(d.began) < quietFor:
	case d.terminal:
		// Without wrapping, a narrow terminal still has one line to erase.
		fmt.Fprint(d.out, eraseLine+"\x1b[?7l"+printable.Escape(s.String())+"\x1b[?7h")
		d.visible = true
	case s.Step != d.step || time.Since(d.shown) >= linesEvery:
		fmt.Fprintln(d.out, printable.Escape(s.String()))
		d.step, d.shown = s.Step, time.Now()
	}
}

func (d *display) erase() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.visible {
		fmt.Fprint(d.out, eraseLine)
		d.visible = false
	}
}

// erasing is a writer that shares a terminal with a display.
type erasing struct {
	display *display
	out     io.Writer
}

func (e erasing) Write(p []byte) (int, error) {
	e.display.erase()
	return e.out.Write(p)
}
