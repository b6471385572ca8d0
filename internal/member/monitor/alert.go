package monitor

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/base/printable"
)

// The kinds of alerts.
const (
	kindRollback     = "rollback"
	kindFork         = "fork"
	kindIdentity     = "identity"
	kindEvidence     = "evidence" // a node's evidence is invalid, or the policy refuses it
	kindCode         = "code"
	kindConstitution = "constitution"
	kindMembers      = "members"
	kindUnproven     = "unproven" // no node has proven the history for too long
	kindSecrecy      = "secrecy"  // fewer parties can read the private data without the others
	kindDecision     = "decision" // only of a keeper's notice
)

// Kinds lists all kinds of alerts that a State can have.
var Kinds = []string{kindRollback, kindFork, kindIdentity, kindEvidence, kindCode, kindConstitution, kindMembers, kindUnproven, kindSecrecy}

// Limits of the stored alerts. A service chooses some of their text.
const (
	alertsOfKindMax = 100 // the oldest are dropped first
	alertTextMax    = 2000
)

// askMembers is the advice for a change that can have an honest cause, such as a vote.
const askMembers = "Ask the other members whether this is intended"

// Alert is something that the member has to look at.
type Alert struct {
	ID   string    `json:"id"`
	Kind string    `json:"kind"`
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	// Cause names what is still the case at the next poll, so that it raises no second alert.
	Cause string `json:"cause"`
}

func (a Alert) String() string {
	return fmt.Sprintf("%s %s: %s", a.At.Format(time.RFC3339), a.Kind, a.Text)
}

// raise adds an alert, unless one of that kind has the same cause. Each kind has its own limit, so
// that a flood of harmless alerts cannot push out that of a fork.
func (r *record) raise(kind, cause, format string, args ...any) {
	ofKind := func(a Alert) bool { return a.Kind == kind }
	count := 0
	for _, a := range r.Alerts {
		if !ofKind(a) {
			continue
		}
		if a.Cause == cause {
			return
		}
		count++
	}
	if count >= alertsOfKindMax {
		oldest := slices.IndexFunc(r.Alerts, ofKind)
		r.Alerts = slices.Delete(r.Alerts, oldest, oldest+1)
	}
	r.Alerts = append(r.Alerts, newAlert(kind, cause, fmt.Sprintf(format, args...)))
}

func newAlert(kind, cause, text string) Alert {
	text = fmt.Sprintf("%.*s", alertTextMax, text)
	text = printable.Escape(strings.ReplaceAll(text, "\n", " "))
	return Alert{ID: rand.Text(), Kind: kind, At: time.Now().UTC().Truncate(time.Second), Text: text, Cause: cause}
}

// Broken returns the first alert about a rollback or a fork. ok is false if there is none.
func (r *record) Broken() (_ Alert, ok bool) {
	i := slices.IndexFunc(r.Alerts, func(a Alert) bool { return a.Kind == kindRollback || a.Kind == kindFork })
	if i < 0 {
		return Alert{}, false
	}
	return r.Alerts[i], true
}

// has reports whether an alert of one of these kinds waits.
func (r *record) has(kinds ...string) bool {
	return slices.ContainsFunc(r.Alerts, func(a Alert) bool { return slices.Contains(kinds, a.Kind) })
}
