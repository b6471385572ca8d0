package monitorcmd

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/base/redact"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/managed/notify"
	"synod/internal/member/ending"
	"synod/internal/member/monitor"
	"synod/internal/net/webhook"
)

// alertQueue delivers alerts to a webhook, also across restarts. A nil queue does nothing.
type alertQueue struct {
	redact.Struct

	env      *command.Env
	notifier *notify.Notifier
	settings []byte // the text of its file
}

// openWebhook reads the URL from a file, because other users can see a command line.
func openWebhook(ctx context.Context, env *command.Env, file string, dir monitor.Directory) (*alertQueue, error) {
	if file == "" {
		return nil, nil
	}
	return readWebhook(ctx, env, file, dir.WebhookQueue())
}

// CheckWebhook returns the text of a valid file for --webhook. It sends nothing.
func CheckWebhook(ctx context.Context, env *command.Env, file string) ([]byte, error) {
	w, err := readWebhook(ctx, env, file, "")
	if err != nil {
		return nil, err
	}
	return w.settings, nil
}

func readWebhook(ctx context.Context, env *command.Env, file string, queue monitor.Document) (*alertQueue, error) {
	settings, text, err := webhook.ReadFile(file)
	if err != nil {
		return nil, err
	}
	notifier, err := notify.New(ctx, notify.Options{
		Document: queue, Channels: []notify.Channel{{Name: "webhook", URL: settings.URL, Secret: settings.Secret}},
		Log: slog.New(slog.NewTextHandler(env.Stderr, nil)),
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return &alertQueue{env: env, notifier: notifier, settings: text}, nil
}

// send queues the alerts, the notices, and the warnings about certificates that end soon. The notifier takes each only once.
func (w *alertQueue) send(o monitor.Outcome) error {
	if w == nil {
		return nil
	}
	var notes []notify.Notification
	for _, a := range o.Alerts {
		notes = append(notes, notify.Notification{ID: a.ID, At: a.At, Severity: "Error", Title: a.Kind, Text: a.Text})
	}
	for _, a := range o.Notices {
		notes = append(notes, notify.Notification{ID: a.ID, At: a.At, Severity: "Warning", Title: a.Kind, Text: a.Text})
	}
	for _, warning := range o.Warnings {
		if expiry.IsOfService(warning) {
			id := sha256hex.Sum([]byte(monitor.Fingerprint(o.Verified) + warning))[:16]
			notes = append(notes, notify.Notification{ID: id, At: time.Now().UTC(), Severity: "Warning", Title: "expiry", Text: warning})
		}
	}
	for _, note := range notes {
		note.State, note.Kind = notify.Began, notify.KindAlert
		note.Network = command.ShortID(monitor.Fingerprint(o.Verified))
		err := w.notifier.Send(note)
		if err != nil {
			return err
		}
	}
	return nil
}

// sendWarning queues the beginning or the end of an alert that nobody has to accept, such as one of a monitor.Margin.
func (w *alertQueue) sendWarning(service *client.State, a monitor.Alert, state string) {
	if w == nil {
		return
	}
	note := notify.Notification{ID: a.ID, State: state, Kind: notify.KindAlert, At: a.At, Severity: "Warning", Title: a.Kind, Text: a.Text}
	note.Network = command.ShortID(monitor.Fingerprint(service))
	_ = w.notifier.Send(note) //nolint:errcheck // on a full disk, the notifier warns, and delivers
}

// sendEnding queues a warning about a credential. The notifier takes each only once.
func (w *alertQueue) sendEnding(service *client.State, warning ending.Warning) {
	day := warning.End
	if day.IsZero() { // a failure can come again
		day = time.Now()
	}
	id := sha256hex.Sum([]byte(monitor.Fingerprint(service) + warning.ID + day.UTC().Format(time.DateOnly)))[:16]
	w.sendWarning(service, monitor.Alert{ID: id, At: time.Now().UTC(), Kind: "expiry", Text: warning.Text(time.Now())}, notify.Began)
}

func (w *alertQueue) run(ctx context.Context) {
	if w != nil {
		_ = w.notifier.Run(ctx) // it only ends with ctx
	}
}

// drain delivers what it can before the process ends.
func (w *alertQueue) drain(ctx context.Context, limit time.Duration) {
	if w == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	w.notifier.Drain(ctx)
	if w.waiting() > 0 {
		command.Warn(w.env, "the webhook has not taken %s: the next run tries again", command.Counted(w.waiting(), "alert"))
	}
}

func (w *alertQueue) waiting() int {
	if w == nil {
		return 0
	}
	return w.notifier.Channels()[0].Waiting
}
