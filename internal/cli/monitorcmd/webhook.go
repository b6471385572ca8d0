package monitorcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"time"

	"synod/internal/base/expiry"
	"synod/internal/base/redact"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/managed/notify"
	"synod/internal/verify/monitor"
)

// webhook delivers alerts, also across restarts. A nil webhook does nothing.
type webhook struct {
	redact.Struct

	env      *command.Env
	notifier *notify.Notifier
	settings []byte // the text of its file
}

// openWebhook reads the URL from a file, because other users can see a command line.
func openWebhook(ctx context.Context, env *command.Env, file string, dir monitor.Directory) (*webhook, error) {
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

func readWebhook(ctx context.Context, env *command.Env, file string, queue monitor.Document) (*webhook, error) {
	var settings struct {
		redact.Struct

		URL    string `json:"url"`
		Secret string `json:"secret"`
	}
	// The errors would quote the file's name or text, and either may be the URL.
	text, err := textfile.Read(file)
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf(`--webhook needs a file with "url" and "secret": %w`, cause.Err)
	}
	if err != nil {
		return nil, err
	}
	if textfile.UnmarshalStrict(text, &settings) != nil || settings.URL == "" {
		return nil, fmt.Errorf(`%s: want JSON such as {"url": "https://hooks.example.com/synod", "secret": "whsec_…"}`, file)
	}
	notifier, err := notify.New(ctx, notify.Options{
		Document: queue, Channels: []notify.Channel{{Name: "webhook", URL: settings.URL, Secret: settings.Secret}},
		Log: slog.New(slog.NewTextHandler(env.Stderr, nil)),
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return &webhook{env: env, notifier: notifier, settings: text}, nil
}

// send queues the alerts, and the warnings about certificates that end soon. The notifier takes each only once.
func (w *webhook) send(o monitor.Outcome) error {
	if w == nil {
		return nil
	}
	var notes []notify.Notification
	for _, a := range o.Alerts {
		notes = append(notes, notify.Notification{ID: a.ID, At: a.At, Severity: "Error", Title: a.Kind, Text: a.Text})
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

func (w *webhook) run(ctx context.Context) {
	if w != nil {
		_ = w.notifier.Run(ctx) // it only ends with ctx
	}
}

// drain delivers what it can before the process ends.
func (w *webhook) drain(ctx context.Context, limit time.Duration) {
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

func (w *webhook) waiting() int {
	if w == nil {
		return 0
	}
	return w.notifier.Channels()[0].Waiting
}
