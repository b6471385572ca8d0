package observer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// firstCollection gets one entry before the vote for retention. Once that has gone, only a snapshot has its name.
const firstCollection = "before-retention"

// Retains tells the observer that members are about to let entries go after a period.
func (o *Observer) Retains(ctx context.Context, period time.Duration) error {
	url := o.config.Service + entriesPath + "&waitForCommit=true&collectionId=" + firstCollection
	if _, _, err := Send(ctx, o.asUser, http.MethodPost, url, `{"contents":"only its name stays"}`, nil); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.period = period
	return nil
}

// mayBeGone reports whether a write's period has passed, by the observer's own clock, or a cut has let it go. The
// caller holds mu.
func (o *Observer) mayBeGone(w write) bool {
	return o.period > 0 && time.Since(w.began) >= o.period || w.at.Before(o.cutAt)
}

// aroundPeriod returns the newest write whose period has passed, and the oldest that has some of it left. Either may be zero.
func (o *Observer) aroundPeriod(left time.Duration) (old, young write) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.period == 0 {
		return old, young
	}
	for _, w := range o.writes {
		switch {
		case w.at.Before(o.excusedUntil): // a restore may have lost it
		case o.mayBeGone(w):
			old = w
		case young.transaction == "" && time.Since(w.began) < o.period-left:
			young = w
		}
	}
	return old, young
}

// readAbout asks for an entry, its receipt or its status.
func (o *Observer) readAbout(ctx context.Context, w write, what string) (string, error) {
	body, _, err := Send(ctx, o.asUser, http.MethodGet, o.config.Service+"/app/transactions/"+w.transaction+what+apiVersion, "", nil)
	return string(body), err
}

func isGone(err error) bool {
	return err != nil && strings.HasPrefix(err.Error(), "410 ") && strings.Contains(err.Error(), "HistoryGone")
}

// probeYoung reads the entry that goes next. It does so all the time, because one that goes early is soon due anyway.
func (o *Observer) probeYoung(ctx context.Context) {
	_, w := o.aroundPeriod(time.Second)
	if w.transaction == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err := o.readAbout(ctx, w, "")
	o.mu.Lock()
	defer o.mu.Unlock()
	if isGone(err) && !o.mayBeGone(w) && o.early == nil {
		o.early = fmt.Errorf("%s has gone early: after %v, and the period is %v", w.transaction, time.Since(w.began).Round(time.Second), o.period)
	}
}

// AwaitsHorizon returns a check for the newest write whose period has passed by now. It returns nil once that entry and
// its receipt get 410, while all else holds: the transaction's status, the state, and the receipt of a new entry.
func (o *Observer) AwaitsHorizon(ctx context.Context) func() error {
	old, _ := o.aroundPeriod(0)
	return func() error {
		if old.transaction == "" {
			return nil
		}
		for _, what := range []string{"", "/receipt"} {
			if _, err := o.readAbout(ctx, old, what); !isGone(err) {
				return errors.Join(fmt.Errorf("%s%s from %s does not get 410", old.transaction, what, clock(old.at)), err)
			}
		}
		status, err := o.readAbout(ctx, old, "/status")
		if err != nil || !strings.Contains(status, `"Committed"`) {
			return errors.Join(fmt.Errorf("%s has gone, and its status is %s", old.transaction, status), err)
		}
		collections, _, err := Send(ctx, o.asUser, http.MethodGet, o.config.Service+"/app/collections"+apiVersion, "", nil)
		if err != nil || !strings.Contains(string(collections), firstCollection) {
			return errors.Join(fmt.Errorf("the state lacks the collection %s: %s", firstCollection, collections), err)
		}
		return o.checkNextReceipt(ctx)
	}
}

// checkNextReceipt wants the receipt of an entry that is close to the horizon.
func (o *Observer) checkNextReceipt(ctx context.Context) error {
	_, w := o.aroundPeriod(requestTimeout / 2)
	if w.transaction == "" {
		return nil
	}
	receipt, err := o.readAbout(ctx, w, "/receipt")
	if err != nil || !strings.Contains(receipt, `"Ready"`) {
		return errors.Join(fmt.Errorf("%s has no receipt: %s", w.transaction, receipt), err)
	}
	return nil
}
