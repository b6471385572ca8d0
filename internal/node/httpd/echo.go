package httpd

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"net"
	"net/netip"
	"time"
)

// datagramMax is the maximum size of a UDP datagram, in bytes.
const datagramMax = 65535

func listenEcho(cfg Interface) (*Listener, error) {
	var lc net.ListenConfig
	udp, err := lc.ListenPacket(context.Background(), "udp", cfg.BindAddress)
	if err != nil {
		return nil, fmt.Errorf("listen on interface %s: %w", cfg.Name, err)
	}
	return &Listener{cfg: cfg, log: cfg.Log, udp: udp.(*net.UDPConn)}, nil
}

// Limits for the responses to one address. A datagram can have the forged address of another
// echo service, and then go back and forth forever. The limits stop this: when an address
// has used up its responses, the next datagram is dropped.
const (
	// repliesMax is the number of datagrams that an address gets without a pause.
	repliesMax = 64
	// replyInterval is the time after which an address gets one more response.
	replyInterval = time.Second
	// portMin is the lowest port that gets responses. Lower ports belong to well-known
	// services, which would respond too.
	portMin = 1024
	// echoSlots is the number of slots for addresses. Addresses in the same slot share
	// their limit.
	echoSlots = 1024
)

// allowance has the number of used responses for each slot.
type allowance struct {
	seed maphash.Seed // random, so that nobody can choose an address in another's slot
	used [echoSlots]struct {
		since time.Time // the time at which count was or would have been 0
		count int
	}
}

func newAllowance() *allowance { return &allowance{seed: maphash.MakeSeed()} }

// allows reports whether a datagram from this address gets a response.
func (a *allowance) allows(from netip.AddrPort, now time.Time) bool {
	if from.Port() < portMin {
		return false
	}
	u := &a.used[maphash.Comparable(a.seed, from)%echoSlots]
	if back := int(now.Sub(u.since) / replyInterval); back >= u.count {
		u.since, u.count = now, 0
	} else {
		u.since, u.count = u.since.Add(time.Duration(back)*replyInterval), u.count-back
	}
	if u.count >= repliesMax {
		return false
	}
	u.count++
	return true
}

// echo sends each datagram back to its source address, one at a time, until ctx ends or the
// Listener is closed. It never sends more than it has received.
func (l *Listener) echo(ctx context.Context) {
	stopClosing := context.AfterFunc(ctx, func() { _ = l.udp.Close() })
	defer stopClosing()
	buf := make([]byte, datagramMax)
	allowed := newAllowance()
	for {
		n, from, err := l.udp.ReadFromUDPAddrPort(buf)
		if err == nil && allowed.allows(from, time.Now()) {
			_, err = l.udp.WriteToUDPAddrPort(buf[:n], from)
		}
		switch {
		case err == nil:
		case errors.Is(err, net.ErrClosed):
			return
		default:
			// UDP can lose datagrams anyway, and a sender that needs a response repeats the
			// request.
			l.log.DebugContext(ctx, "echo failed", slog.String("interface", l.cfg.Name), slog.String("err", err.Error()))
			if waitFor(ctx.Done(), time.Millisecond) {
				return
			}
		}
	}
}
