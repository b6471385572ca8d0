package ctxtime

import (
	"context"
	"io"
)

// Reader returns a reader that fails once ctx has ended, to stop a long copy. It cannot end a read that blocks.
func Reader(ctx context.Context, in io.Reader) io.Reader { return &reader{ctx, in} }

type reader struct {
	ctx context.Context
	in  io.Reader
}

func (r *reader) Read(p []byte) (int, error) {
	err := r.ctx.Err()
	if err != nil {
		return 0, err
	}
	return r.in.Read(p)
}
