package ending

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/base/printable"
	"synod/internal/govwire"
	"synod/internal/node/nodewire"
)

// Limits for what a node has chosen. An honest one has a group for each of some kinds and 61 days.
const (
	warningsMax = 500
	textMax     = 1000
)

// The values of Warning.Reason.
const (
	ReasonShippers     = "Shippers"     // users who drop what the service refuses
	ReasonIssuerKeys   = "IssuerKeys"   // the primary fails to fetch the keys of an issuer
	ReasonIssuerBundle = "IssuerBundle" // the CA certificates for that end
	ReasonUsers        = "Users"
)

// Warning announces one end.
type Warning struct {
	// ID stays the same while the users of a day are renewed one by one.
	ID      string
	Reason  string
	Subject string
	End     time.Time // zero for ReasonIssuerKeys, whose Subject is a whole sentence
	Advice  string
}

// Text names the credential, its end, and the command that renews it.
func (w Warning) Text(now time.Time) string {
	if w.End.IsZero() {
		return w.Subject + ". " + w.Advice
	}
	return w.Subject + " " + expiry.Phrase(w.End, now) + ". " + w.Advice
}

// Read returns the warnings, the most urgent first. Only the primary knows of ReasonIssuerKeys. With an error,
// Read returns a part of them.
func Read(ctx context.Context, c *client.Client, now time.Time) ([]Warning, error) {
	tokens, err := govwire.ReadTokens(ctx, c.Governance)
	if err != nil {
		return nil, err
	}
	return ReadWith(ctx, c, tokens, now)
}

// ReadWith is Read for a caller that has the issuers already.
func ReadWith(ctx context.Context, c *client.Client, tokens govwire.Tokens, now time.Time) ([]Warning, error) {
	all, err := readIssuers(ctx, c, tokens, now)
	if err != nil {
		return nil, err
	}
	var expiring nodewire.Expiring
	_, err = c.Get(ctx, "/node/expiry", &expiring)
	if synod.HasStatus(err, http.StatusNotFound) { // CCF has no such route
		err = nil
	}
	all = append(all, OfUsers(expiring.Users)...)
	urgency := []string{ReasonShippers, ReasonIssuerKeys, ReasonIssuerBundle, ReasonUsers}
	slices.SortStableFunc(all, func(a, b Warning) int {
		return cmp.Compare(slices.Index(urgency, a.Reason), slices.Index(urgency, b.Reason))
	})
	return all[:min(len(all), warningsMax)], err
}

// OfUsers returns a warning for each group.
func OfUsers(groups []expiry.Group) (all []Warning) {
	for _, g := range groups {
		w := Warning{ID: plain(g.What) + " " + g.End.UTC().Format(time.DateOnly), Reason: ReasonUsers, Subject: plain(g.Subject()), End: g.End, Advice: plain(g.Advice)}
		if g.DropsData {
			w.Reason = ReasonShippers
		}
		all = append(all, w)
	}
	return all
}

// plain makes a node's text fit for a terminal, a message and a network's status.
func plain(text string) string {
	return printable.OneLine(printable.Escape(fmt.Sprintf("%.*s", textMax, text)))
}
