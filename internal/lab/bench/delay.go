package bench

import (
	"context"
	"net"
	"sync"
	"time"
)

// A link is a TCP proxy that delays all bytes, in both directions.
type link struct {
	address string
	stop    func() // returns when all goroutines have ended
}

// startLink listens on this machine. target returns the address to which a connection goes.
func startLink(ctx context.Context, delay time.Duration, target func() (string, error)) (*link, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	// Goroutine: accepts connections. link.stop ends it, and waits.
	wg.Go(func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { carry(ctx, near, delay, target) })
		}
	})
	return &link{l.Addr().String(), func() { cancel(); _ = l.Close(); wg.Wait() }}, nil
}

// carry connects near to the target, until one of them or ctx ends.
func carry(ctx context.Context, near net.Conn, delay time.Duration, target func() (string, error)) {
	defer near.Close()
	address, err := target()
	if err != nil {
		return
	}
	far, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	end := func() { _, _ = near.Close(), far.Close() }
	defer context.AfterFunc(ctx, end)()
	var wg sync.WaitGroup
	// Goroutines: one for each direction. link.stop closes the connections, and waits.
	wg.Go(func() { delayed(far, near, delay, end) })
	delayed(near, far, delay, end)
	wg.Wait()
}

// delayed copies bytes, each some time after it has arrived. It does not limit their rate. It calls
// end when it cannot continue.
func delayed(to, from net.Conn, delay time.Duration, end func()) {
	type part struct {
		due   time.Time
		bytes []byte
	}
	parts := make(chan part, 4096)
	// Goroutine: ends with the connections, which link.stop closes.
	go func() {
		defer close(parts)
		buf := make([]byte, 64<<10)
		for {
			n, err := from.Read(buf)
			parts <- part{time.Now().Add(delay), append([]byte(nil), buf[:n]...)}
			if err != nil {
				return
			}
		}
	}()
	for p := range parts {
		time.Sleep(time.Until(p.due))
		if _, err := to.Write(p.bytes); err != nil {
			end()
		}
	}
	end()
}
