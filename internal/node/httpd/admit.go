package httpd

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"synod/internal/net/socket"
)

// admit makes a session from an accepted connection, or closes it and returns nil (CCF:
// src/enclave/rpc_sessions.h). A session over the soft cap gets only a response with status
// 503. It counts until then.
func (l *Listener) admit(ctx context.Context, raw *net.TCPConn) *conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID++
	attrs := []slog.Attr{
		slog.Uint64("session", l.lastID), slog.String("interface", l.cfg.Name), slog.Int64("open", l.active),
	}
	switch {
	case !l.cfg.Unsecured && l.cfg.GetCertificate() == nil:
		l.log.LogAttrs(ctx, slog.LevelDebug, "Refusing session: no TLS certificate yet", attrs...)
		_ = raw.Close()
		return nil
	case l.active >= int64(l.cfg.HardCap):
		l.log.LogAttrs(ctx, slog.LevelInfo, "Refusing session: hard cap reached", attrs...)
		_ = raw.Close()
		return nil
	}
	c := &conn{
		l: l, raw: raw, rw: socket.Direct(raw), counted: true,
		session: Session{ID: l.lastID, Interface: l.cfg.Name, Remote: remoteOf(raw)},
		capped:  l.cfg.Sessions == 0 && l.active >= int64(l.cfg.SoftCap), account: l.cfg.Budget.Account(sessionFree),
	}
	c.session.Account = c.account
	c.account.end = func() { _ = raw.Close() }
	if c.capped {
		l.log.LogAttrs(ctx, slog.LevelInfo, "Refusing session with 503: soft cap reached", attrs...)
	}
	if l.tls != nil {
		c.tls = tls.Server(c.rw, l.tls)
		c.rw = c.tls
	}
	if l.cfg.AppProtocol != HTTP2Protocol {
		c.session.Gone = func() bool { return gone(raw) }
	}
	c.touch()
	c.use = use{caller: c.caller(), since: time.Now()}
	l.sessions[c] = struct{}{}
	l.active++
	l.peak = max(l.peak, l.active)
	l.cfg.Total.add(1)
	l.charge(1)
	return c
}

// remoteOf returns the client's address.
func remoteOf(c *net.TCPConn) netip.AddrPort {
	if a, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		return netip.AddrPortFrom(a.AddrPort().Addr().Unmap(), a.AddrPort().Port())
	}
	return netip.AddrPort{}
}

// release stops counting a session that is about to be closed.
func (l *Listener) release(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.uncount(c)
}

// uncount is release for a caller that holds mu.
func (l *Listener) uncount(c *conn) {
	if !c.counted {
		return
	}
	c.counted = false
	l.active--
	l.cfg.Total.add(-1)
	l.charge(-1)
	if c.use.requests > 0 {
		l.busy--
	}
	select {
	case l.freed <- struct{}{}:
	default:
	}
}

// forget removes a closed session.
func (l *Listener) forget(c *conn) {
	l.release(c)
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions, c)
}

// charge counts the memory of n more sessions. Configured caps hold, so their sessions take nothing from requests.
func (l *Listener) charge(n int64) {
	if l.cfg.Sessions > 0 && l.cfg.Budget != nil {
		l.cfg.Budget.sessions.Add(n * sessionCost)
	}
}
