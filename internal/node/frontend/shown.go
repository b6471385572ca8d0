package frontend

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"

	"synod"
	"synod/app"
	"synod/internal/base/redact"
	"synod/internal/store/hostfile"
)

// publicError returns the error that a client may see. If an error names a file or an
// address of this machine, only the log gets that. It gets no text around the machine's own error:
// an application's text can be private, and the host can cause such a fault.
func (s *Server) publicError(ctx context.Context, err error) error {
	e := asError(err)
	for _, f := range machineFaults(err) {
		if f.name == "" || !strings.Contains(e.Message, f.name) {
			continue
		}
		s.cfg.Logger.LogAttrs(ctx, slog.LevelError, "a request failed because of an error on this machine", slog.String("err", f.err.Error()))
		return synod.Errorf(e.Status, e.Code, "This node cannot respond because of an error on its machine. See the node's log.")
	}
	return err
}

// withoutText replaces a handler's error unless it is meant for the caller. Its text may quote private data, so the log
// gets only its type.
func (s *Server) withoutText(c *app.Context, err error) error {
	if errors.As(err, new(*synod.Error)) {
		return err
	}
	what := fmt.Sprintf("%T", err)
	if s.cfg.LogsErrors {
		what = err.Error()
	}
	s.cfg.Logger.LogAttrs(c.Context(), slog.LevelError, "a handler has failed", slog.String("endpoint", c.Endpoint.Method+" "+c.Endpoint.Path), slog.String("err", what))
	return &synod.Error{Status: 500, Code: synod.CodeInternalError, Message: "The application failed on this request.", Cause: err}
}

// machineFault is an error of this machine, with a file or an address that it names.
type machineFault struct {
	name string
	err  error
}

// machineFaults returns the errors of this machine that an error wraps.
func machineFaults(err error) (faults []machineFault) {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		faults = append(faults, machineFault{path.Path, withoutOwnName(path)})
	}
	if link, ok := errors.AsType[*os.LinkError](err); ok {
		faults = append(faults, machineFault{link.Old, link}, machineFault{link.New, link})
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		for _, a := range []net.Addr{op.Source, op.Addr} {
			if a != nil {
				faults = append(faults, machineFault{a.String(), op})
			}
		}
	}
	return faults
}

// withoutOwnName removes the name of a file that is not the machine's, such as an embedded one. An
// application may have taken that name from a request or a private table.
func withoutOwnName(e *fs.PathError) error {
	if errors.As(e.Err, new(syscall.Errno)) || errors.Is(e.Err, hostfile.ErrRefused) {
		return e
	}
	return &fs.PathError{Op: e.Op, Path: redact.Text, Err: e.Err}
}
