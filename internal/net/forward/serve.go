package forward

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"
)

const (
	// HeaderTimeout limits the time in which a caller sends the headers of a request.
	HeaderTimeout = 10 * time.Second
	// endTimeout is how long interrupted requests have to tell their callers so.
	endTimeout = 2 * time.Second
)

// Serve runs a server until ctx ends, and then returns nil. A request can last for ever, as a change feed
// does, so Serve does not let requests finish: it ends their contexts, and soon closes their connections.
func Serve(ctx context.Context, listener net.Listener, web *http.Server) error {
	web.BaseContext = func(net.Listener) context.Context { return ctx }
	stop := context.AfterFunc(ctx, func() { _ = listener.Close() }) // makes web.Serve return
	defer stop()
	err := web.Serve(listener)
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
	defer cancel()
	if web.Shutdown(ending) != nil {
		_ = web.Close() // the process ends
	}
	if ctx.Err() == nil {
		return fmt.Errorf("serve: %w", err)
	}
	return nil
}
