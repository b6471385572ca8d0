package monitor

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"synod/internal/member/seats"
)

const (
	// MarginEvery is the shortest time between the starts of two checks.
	MarginEvery = 5 * time.Second
	// marginAfter outlasts an election, or the restart of a seat. With slow checks before and after it, it stays
	// below a minute.
	marginAfter = 30 * time.Second
	// nodesForMargin is the size of the smallest service that can lose a node.
	nodesForMargin = 3
)

// These alerts end by themselves, and are not in a State.
const (
	kindMargin   = "margin"
	kindJoin     = "join" // its cause is the measurement
	causeLost    = "lost"
	causeStopped = "stopped"
	causeUnknown = "unknown"
)

// Margin watches whether a service can lose another node. It shares nothing with a Monitor, so it can neither stop
// nor delay a keeper, and a poll that waits for a dead node does not delay it. It belongs to one goroutine.
type Margin struct {
	marginRecord

	saved   marginRecord
	file    Document
	urls    []string
	primary *primary // nil if the last check has found none
}

// marginRecord lets a later process end an alert, and continue a wait.
type marginRecord struct {
	Nodes  int       `json:"nodes"`           // how many should vote; 0 until a node has responded
	Seats  []string  `json:"seats,omitempty"` // their URLs
	Since  time.Time `json:"since,omitzero"`  // of the first check in a row that has found the margin lost or unknown
	Alerts []Alert   `json:"alerts,omitempty"`
	// Failing is the time of the first check in a row that has not reached the primary.
	Failing time.Time `json:"failing,omitzero"`
}

// MarginReport is the result of a check.
type MarginReport struct {
	Margin *int    // see seats.View.Margin; nil if the primary cannot be asked
	Alerts []Alert // all that hold
	Ended  []Alert // each has the time and the text of its end
}

// OpenMargin reads what earlier checks have left in a directory that the caller holds. After an error, the result
// works too, and begins afresh.
func OpenMargin(ctx context.Context, dir Directory, urls []string) (*Margin, error) {
	m := &Margin{file: Document(dir.path(marginFile)), urls: urls}
	var stored marginRecord
	err := m.file.Load(ctx, &stored)
	if err == nil {
		m.marginRecord, m.saved = stored, stored
	}
	return m, err
}

// Save stores what has changed. Call it after the report was passed on, so that a crash loses no alert's end.
func (m *Margin) Save() error {
	if reflect.DeepEqual(m.marginRecord, m.saved) {
		return nil
	}
	err := m.file.Save(m.marginRecord)
	if err == nil {
		m.saved = m.marginRecord
	}
	return err
}

// Check asks the primary of the service whose certificate a poll has verified.
func (m *Margin) Check(ctx context.Context, service string) MarginReport {
	began := time.Now()
	view, err := m.observe(ctx, service)
	if err != nil {
		return m.judgeFailure(began, err)
	}
	out := m.judge(began, view)
	if m.Since.IsZero() && len(view.Missing()) == 0 {
		out.Ended = append(out.Ended, m.end(kindJoin, "no node is missing any more")...)
	} else {
		m.noteRefused(ctx)
	}
	out.Alerts = m.Alerts
	return out
}

// noteRefused raises an alert for each refused measurement. Anybody with such hardware can cause one, so
// they are few, and are raised only while a node is missing.
func (m *Margin) noteRefused(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, MarginEvery)
	defer cancel()
	refused, err := seats.Refused(ctx, m.primary.client)
	if err != nil {
		return // the next check asks again
	}
	for _, node := range refused {
		if len(m.Alerts) < seats.RefusedMax {
			m.begin(kindJoin, node.Measurement, node.Text)
		}
	}
}

// judgeFailure raises an alert, because the only node that the member can reach may be the dead one. An earlier alert
// outlasts an election, but not an outage, in which it would no longer be true.
func (r *marginRecord) judgeFailure(now time.Time, failure error) MarginReport {
	if r.Nodes < 2 {
		return MarginReport{Alerts: r.Alerts}
	}
	due := countFrom(&r.Since, now)
	outlastsElection := countFrom(&r.Failing, now)
	var out MarginReport
	if outlastsElection || due && !r.holds(causeLost) && !r.holds(causeStopped) {
		out.Ended = r.replace(causeUnknown, "the primary cannot be reached, so the service may take no writes. "+
			"Run synod status. If the service is healthy, pass --url for each node. The cause: "+failure.Error())
	}
	out.Alerts = r.Alerts
	return out
}

func (r *marginRecord) judge(now time.Time, view *seats.View) MarginReport {
	missing := r.takeNodes(view)
	margin := view.Margin()
	out := MarginReport{Margin: &margin}
	r.Failing = time.Time{}
	isStopped := margin < 0 || view.WritesWait != nil
	if margin > 0 && !isStopped || len(missing) == 0 || r.Nodes < 2 {
		r.Since = time.Time{}
		out.Ended = r.end(kindMargin, fmt.Sprintf("%d of %d nodes vote, and the service would survive the loss of %d", r.Nodes-len(missing), r.Nodes, margin))
	} else {
		out.Ended = r.noteLoss(now, missing, isStopped)
	}
	out.Alerts = r.Alerts
	return out
}

// takeNodes remembers the size and the addresses of the service, and returns what it lacks.
func (r *marginRecord) takeNodes(view *seats.View) []string {
	r.Seats = nil
	for _, s := range view.Seats {
		if s.URL() != "" {
			r.Seats = append(r.Seats, s.URL())
		}
	}
	if len(view.Seats) == 0 && view.WritesWait != nil { // as after a recovery
		r.Nodes = view.WritesWait.Intended
		return append(view.Missing(), view.WritesWait.String())
	}
	// Without seats, the removal of a dead node leaves no trace in the view, and brings no margin back.
	if len(view.Seats) == 0 && len(view.Voters) == nodesForMargin-1 && r.Nodes >= nodesForMargin {
		r.Nodes = nodesForMargin
		return append(view.Missing(), "a node has left, and no voting node has replaced it")
	}
	r.Nodes = len(view.Seats) + len(view.Seatless())
	return view.Missing()
}

func (r *marginRecord) noteLoss(now time.Time, missing []string, isStopped bool) (ended []Alert) {
	due := countFrom(&r.Since, now)
	switch {
	case !due:
		return nil
	case isStopped:
		return r.replace(causeStopped, "the service takes no writes: "+strings.Join(missing, "; ")+". Ask the hosts to repair or replace their nodes")
	}
	return r.replace(causeLost, "the service stops if one more node fails: "+strings.Join(missing, "; ")+
		". Ask the host to repair or replace the node, and restart no other node until then")
}

// countFrom starts a wait, unless it runs, and reports whether it is over. A stored time can be in the future.
func countFrom(since *time.Time, now time.Time) bool {
	if since.IsZero() || now.Before(*since) {
		*since = now
	}
	return now.Sub(*since) >= marginAfter
}

// replace begins an alert about the margin, and ends the one that said something else.
func (r *marginRecord) replace(cause, text string) (ended []Alert) {
	if r.holds(cause) {
		return nil
	}
	ended = r.end(kindMargin, "another alert takes its place: "+text)
	r.begin(kindMargin, cause, text)
	return ended
}

func (r *marginRecord) holds(cause string) bool {
	return slices.ContainsFunc(r.Alerts, func(a Alert) bool { return a.Cause == cause })
}

func (r *marginRecord) begin(kind, cause, text string) {
	if !r.holds(cause) {
		r.Alerts = append(r.Alerts, newAlert(kind, cause, text))
	}
}

// end removes the alerts of a kind. It makes a new list, because reports share the old one.
func (r *marginRecord) end(kind, text string) (ended []Alert) {
	var kept []Alert
	for _, a := range r.Alerts {
		if a.Kind != kind {
			kept = append(kept, a)
			continue
		}
		last := newAlert(kind, a.Cause, text)
		last.ID = a.ID
		ended = append(ended, last)
	}
	r.Alerts = kept
	return ended
}
