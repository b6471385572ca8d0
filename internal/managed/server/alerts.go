package server

import (
	"context"
	"fmt"
	"strings"

	"synod/client"
	"synod/internal/crypto/textfile"
	"synod/internal/managed/alerts"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/votes"
)

// openAlerts opens the alert rules, the list of open votes and the notification channels.
func (s *Server) openAlerts(r *running) error {
	c := s.Config.Notifications
	o := notify.Options{File: s.path("notifications.json"), Guard: notify.Guard{Allowed: c.Allow}, Log: s.log}
	if c.Email.Server != "" {
		o.Mail = notify.Mail{Server: c.Email.Server, From: c.Email.From, User: c.Email.User, Security: c.Email.Security}
		if name := c.Email.PasswordFile; name != "" {
			password, err := textfile.Read(name)
			if err != nil {
				return fmt.Errorf("configuration: notifications.email.passwordFile: %w", err)
			}
			o.Mail.Password = strings.TrimRight(string(password), "\r\n")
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
