package sandbox

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"synod/internal/node/config"
	"synod/internal/node/logfmt"
	"synod/internal/script/bundle"
	"synod/internal/script/sourcemap"
	"synod/internal/script/unittest"
)

// build builds the sandbox's application, or reads its bundle, and remembers
// how its lines map to the sources.
func (s *sandbox) build(ctx context.Context) ([]byte, error) {
	built, err := bundle.Load(s.App)
	if faults, ok := errors.AsType[*bundle.Error](err); ok && faults.Inputs != nil {
		s.inputs = faults.Inputs
	}
	if err != nil {
		return nil, err
	}
	s.inputs = built.Inputs
	if _, err := built.AttachSource(ctx, s.Version); err != nil {
		return nil, err
	}
	for _, w := range built.Warnings {
		fmt.Fprintf(s.Messages, "warning: %s\n", w)
	}
	text, err := built.Bundle.Encode()
	if err != nil {
		return nil, err
	}
	if len(text) > config.DefaultProposalSizeMax {
		fmt.Fprintf(s.Messages, "warning: the bundle has %d bytes. The sandbox takes it, but other nodes need a larger max_body_size\n", len(text))
	}
	mapper, err := sourcemap.New(built.Bundle.Texts(), built.SourceMaps)
	if err != nil {
		return nil, err
	}
	s.mapper.Store(mapper)
	s.warnings.Forget() // the new code may not have mended their cause
	return text, nil
}

// load returns what keeps the modules of a bundle from loading.
func (s *sandbox) load(ctx context.Context, bundleJSON []byte) error {
	b, err := bundle.Parse(bundleJSON)
	if err != nil {
		return err
	}
	warnings, err := unittest.Load(ctx, b)
	for _, w := range warnings {
		fmt.Fprintf(s.Messages, "warning: %s\n", w)
	}
	return err
}

// scriptLog passes records on, and shows what the application's scripts print
// and throw to whoever develops them, in lines of their sources.
type scriptLog struct {
	slog.Handler
	s   *sandbox
	tag string
}

// Handle shows records of the tag app besides writing them.
func (h *scriptLog) Handle(ctx context.Context, r slog.Record) error {
	tag := h.tag
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == logfmt.TagKey {
			tag = a.Value.String()
		}
		return true
	})
	if tag == "app" {
		h.show(r.Message)
	}
	return h.Handler.Handle(ctx, r)
}

func (h *scriptLog) show(text string) {
	if h.s.warnings.Take(text, func(warning string) { _, _ = fmt.Fprintf(h.s.Messages, "warning: %s\n", warning) }) {
		return
	}
	if m := h.s.mapper.Load(); m != nil {
		text = m.Trace(text)
	}
	// An exception's record is its reason, a colon and its trace.
	text = strings.ReplaceAll(strings.TrimRight(text, "\n"), ":     at ", "\n    at ")
	fmt.Fprintf(h.s.Messages, "app: %s\n", text)
}

// WithAttrs keeps the tag in view.
func (h *scriptLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	d := &scriptLog{h.Handler.WithAttrs(attrs), h.s, h.tag}
	for _, a := range attrs {
		if a.Key == logfmt.TagKey {
			d.tag = a.Value.String()
		}
	}
	return d
}

// WithGroup passes the group on.
func (h *scriptLog) WithGroup(name string) slog.Handler {
	return &scriptLog{h.Handler.WithGroup(name), h.s, h.tag}
}
