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
func (s *Server) openAlerts(r *running) error {
	c := s.Config.Notifications
	o := notify.Options{File: s.path("notifications.json"), Guard: notify.Guard{Allowed: c.Allow}, Log: s.log}
	if c.Email.Server != "" {
		var err error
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
	var err error
	if r.notifier, err = notify.New(o); err != nil {
		return err
	}
	options := alerts.Options{File: s.path("alerts.json"), Notify: r.notifier.Send, Latest: r.history.Latest, Log: s.log}
	if on(s.Config.Portal) {
		options.Portal = r.url + "/portal/"
	}
	r.votes = votes.New(votes.Options{
		File: s.path("votes.json"), Decisions: r.decisions, Notify: r.notifier.Send, Portal: options.Portal, Log: s.log,
		Polling: func(ctx context.Context) []client.Option { return r.networks.Polling(ctx) },
		Networks: func(ctx context.Context, f model.Filter) ([]model.Network, error) {
			return r.networks.Store.Networks(ctx, f)
		},
	})
	r.alerts, err = alerts.New(options)
	return err
}
