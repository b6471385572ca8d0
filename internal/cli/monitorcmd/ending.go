package monitorcmd

import (
	"context"
	"time"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/member/ending"
)

// endingEvery is the time between two requests for the credentials that end soon.
const endingEvery = 10 * time.Minute

// endingWatch passes on the warnings about users and token issuers, each once. It belongs to one goroutine.
type endingWatch struct {
	asked time.Time
	told  map[string]bool // the IDs of the last warnings
}

// checkEnding asks the primary, which is nil if none is known.
func (l *Loop) checkEnding(ctx context.Context, w *endingWatch, service *client.State, primary *client.Client) {
	if primary == nil || time.Since(w.asked) < endingEvery {
		return
	}
	w.asked = time.Now()
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	warnings, err := ending.Read(ctx, primary, w.asked)
	if err != nil {
		return // a service that does not respond has an alert of its own
	}
	told := map[string]bool{}
	for _, warning := range warnings {
		told[warning.ID] = true
		if !w.told[warning.ID] {
			command.Warn(l.Env, "%s", warning.Text(w.asked))
			l.hook.sendEnding(service, warning)
		}
	}
	w.told = told
}
