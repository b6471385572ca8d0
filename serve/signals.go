package serve

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"synod/internal/node"
)

// signalText has the texts of strsignal, with which CCF's log lines begin.
var signalText = map[os.Signal]string{
	syscall.SIGTERM: "Terminated", syscall.SIGHUP: "Hangup", os.Interrupt: "Interrupt",
}

// watchSignals returns a context that ends on SIGTERM, SIGHUP or an interrupt. With
// ignoreFirst, the first SIGTERM only sets the stop notice.
func watchSignals(ctx context.Context, ignoreFirst bool, n *node.Node, log *slog.Logger) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGHUP, os.Interrupt)
	signal.Ignore(syscall.SIGPIPE)
	// Goroutine: waits for signals until the context ends, which it cancels itself.
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case s := <-signals:
				if s == syscall.SIGTERM && ignoreFirst {
					ignoreFirst = false
					log.LogAttrs(ctx, slog.LevelInfo, signalText[s]+": Notifying enclave, but not shutting down.")
					n.SetStopNotice()
					continue
				}
				log.LogAttrs(ctx, slog.LevelInfo, signalText[s]+": Shutting down enclave gracefully...")
				cancel()
				return
			}
		}
	}()
	return ctx, func() { signal.Stop(signals); cancel() }
}
