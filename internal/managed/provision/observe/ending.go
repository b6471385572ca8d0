package observe

import (
	"context"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/managed/provision/plan"
	"synod/internal/member/ending"
	"synod/internal/store/tables"
)

const (
	// endingEvery is the time between two requests for the credentials that end soon.
	endingEvery = 5 * time.Second
	// endingTimeout keeps a search among very many users from delaying a repair. The node finishes the search
	// anyway, and has the result for the next request.
	endingTimeout = time.Second
)

// ReadEnding reads o.Ending. c is the primary's client. Until a read succeeds, the last result holds.
func (w *Watcher) ReadEnding(ctx context.Context, c *client.Client, o *plan.Observed) {
	if o.Service.Status != tables.ServiceOpen || time.Since(w.endingRead) < endingEvery {
		return
	}
	w.endingRead = time.Now()
	ctx, cancel := context.WithTimeout(ctx, endingTimeout)
	defer cancel()
	warnings, err := ending.Read(ctx, c, o.Now)
	if err != nil {
		return
	}
	o.Ending = &plan.Ending{}
	if len(warnings) > 0 {
		o.Ending.Reason, o.Ending.Message = warnings[0].Reason, warnings[0].Text(o.Now)
	}
	if len(warnings) > 1 {
		o.Ending.Message += fmt.Sprintf(". For all %d warnings, run: synod status", len(warnings))
	}
}
