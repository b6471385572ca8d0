package server

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/managed/alerts"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/votes"
)

// mail returns the configured mail server, with the secrets from its files.
func (s *Server) mail() (notify.Mail, error) {
	var errs []error
	secret := func(key, file string) string {
		if file == "" {
			return ""
		}
		text, err := textfile.Read(file)
		if err != nil {
			errs = append(errs, fmt.Errorf("configuration: notifications.email.%s: %w", key, err))
		}
		return strings.TrimRight(string(text), "\r\n")
	}
	c := s.Config.Notifications.Email
	m := notify.Mail{Server: c.Server, From: c.From, User: c.User, Security: c.Security, Password: secret("passwordFile", c.PasswordFile)}
	if o := c.OAuth; o != nil {
		m.OAuth = &notify.OAuth{
			TokenURL: o.TokenURL, ClientID: o.ClientID, Scope: o.Scope,
			ClientSecret: secret("oauth.clientSecretFile", o.ClientSecretFile), RefreshToken: secret("oauth.refreshTokenFile", o.RefreshTokenFile),
		}
	}
	return m, errors.Join(errs...)
}

// openAlerts opens the alert rules, the list of open votes and the notification channels.
func (s *Server) openAlerts(ctx context.Context, r *running) error {
	// The files cannot return after a power failure once a document has changed: writing server.json
	// syncs their directory before the server serves.
	types := map[string]any{"alerts": new(alerts.State), "notifications": new(notify.State), "votes": new(votes.State)}
	err := r.store.ImportDocuments(ctx, s.Data, types)
	if err != nil {
		return err
	}
	c := s.Config.Notifications
	o := notify.Options{Document: r.store.Document("notifications"), Guard: notify.Guard{Allowed: c.Allow}, AllowedForMembers: c.AllowForMembers, Log: s.log}
	if c.Email.Server != "" {
		if o.Mail, err = s.mail(); err != nil {
			return err
		}
	}
	if len(c.Email.To) > 0 {
		o.Channels = append(o.Channels, notify.Channel{Name: "E-mail of the configuration", Email: c.Email.To})
	}
	for i, hook := range c.Webhooks {
		o.Channels = append(o.Channels, notify.Channel{Name: fmt.Sprintf("Webhook %d of the configuration", i+1), URL: hook.URL, Secret: hook.Secret})
	}
	if r.notifier, err = notify.New(ctx, o); err != nil {
		return err
	}
	options := alerts.Options{Document: r.store.Document("alerts"), Notify: r.notifier.Send, OutcomeOf: r.notifier.OutcomeOf, Latest: r.history.Latest, Log: s.log}
	if on(s.Config.Portal) {
		options.Portal = r.url + "/portal/"
	}
	r.votes, err = votes.New(ctx, votes.Options{
		Document: r.store.Document("votes"), Calls: r.store.Document("recoveries"),
		Decisions: r.decisions, Subscriptions: r.notifier, Notify: r.notifier.Send, Portal: options.Portal, Log: s.log,
		Polling: func(ctx context.Context) []client.Option { return r.networks.Polling(ctx) },
		Networks: func(ctx context.Context, f model.Filter) ([]model.Network, error) {
			return r.networks.Store.Networks(ctx, f)
		},
	})
	if err != nil {
		return err
	}
	r.alerts, err = alerts.New(ctx, options)
	return err
}
