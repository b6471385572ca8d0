package server

import (
	"cmp"
	"context"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/model"
	"synod/internal/managed/reminders"
	"synod/internal/managed/server/credentials"
)

// remindEvery is the time between two searches for credentials that end soon.
const remindEvery = time.Minute

// renewAuthority keeps ca.pem and the root for browsers valid in a server that is never restarted, or whose clock is corrected.
func (s *Server) renewAuthority(ctx context.Context, r *running) error {
	if r.authority == nil {
		<-ctx.Done()
		return nil
	}
	for {
		err := ctxtime.Sleep(ctx, cmp.Or(seconds(s.Config.Certificates.CASeconds)/10, time.Minute))
		if err != nil {
			return err
		}
		err = r.authority.Renew()
		if err == nil {
			_, err = r.authority.BrowserRoot(s.hosts(r.used))
		}
		if err != nil {
			r.log.ErrorContext(ctx, "failed to renew ca.pem; retrying", "err", err.Error())
		}
	}
}

// remind announces the end of credentials that people have to renew, until ctx ends.
func (s *Server) remind(ctx context.Context, r *running) error {
	reminder, err := reminders.New(ctx, reminders.Options{Document: r.store.Document("reminders"), Notify: r.notifier.Send, Log: r.log})
	if err != nil {
		return err
	}
	for {
		all, err := r.expiring(ctx)
		if err != nil && ctx.Err() == nil {
			r.log.WarnContext(ctx, "failed to list the credentials that expire; retrying", "err", err.Error())
		}
		reminder.Check(ctx, all, time.Now())
		err = ctxtime.Sleep(ctx, remindEvery)
		if err != nil {
			return err
		}
	}
}

// expiring returns the credentials that the server cannot renew. With an error, it returns a part of them.
func (r *running) expiring(ctx context.Context) ([]reminders.Credential, error) {
	all := reminders.OfClientAuthorities(r.clientCA)
	if r.authority != nil {
		all = append(all, reminders.OfAuthority(r.authority.Certificate()), reminders.OfUnrenewedAuthority(r.authority.Certificate()))
	} else {
		all = append(all, reminders.OfServer(credentials.Served(r.tls)))
	}
	tokens, err := r.store.Tokens(ctx, "")
	if err != nil {
		return all, err
	}
	for _, token := range tokens {
		all = append(all, reminders.OfToken(token))
	}
	networks, err := r.networks.Store.Networks(ctx, model.Filter{})
	for _, n := range networks {
		all = append(all, reminders.OfNetwork(ctx, n, r.networks.Polling(ctx), time.Now())...)
	}
	return all, err
}
