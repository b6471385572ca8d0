package rules

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/hint"
)

// ErrUpToDate means that a constitution's shipped parts are those of this program.
var ErrUpToDate = errors.New("the constitution has the rules of this release already")

const byHand = "if the constitution is from a later release, use that release's synod. Otherwise print this release's text with " +
	"synod constitution join, repeat your changes in it, check it with synod constitution lint, and propose it with set_constitution"

// Upgrade is a constitution whose shipped parts were replaced by this program's.
type Upgrade struct {
	From string `json:"from"` // the oldest release among the replaced parts
	Text string `json:"-"`
	// Changes says in sentences what members will notice.
	Changes []string `json:"changes"`
}

// UpgradeOf replaces the shipped parts of a constitution, and keeps every other byte.
func UpgradeOf(text string) (*Upgrade, error) {
	parts := split(text)
	err := checkShipped(parts)
	if err != nil {
		return nil, hint.Add(err, byHand)
	}
	u := &Upgrade{From: oldestOf(parts)}
	var next, own strings.Builder
	for _, p := range parts {
		if p.path == "" {
			own.WriteString(p.text)
			next.WriteString(p.text)
			continue
		}
		next.WriteString(shippedText(p.path))
	}
	if u.From == "" {
		return nil, ErrUpToDate
	}
	u.Text = next.String()
	u.Changes = changesBetween(Of(text), Of(u.Text), u.From)
	if strings.TrimSpace(own.String()) != "" {
		u.Changes = append(u.Changes, "The network's own actions and setup stay as they are.")
	}
	return u, nil
}

func oldestOf(parts []part) (release string) {
	for _, p := range parts {
		if p.release != "" && (release == "" || p.release < release) {
			release = p.release
		}
	}
	return release
}

// checkShipped wants all shipped parts, because the new version of one needs those of the others.
func checkShipped(parts []part) error {
	voting := votingOf(parts)
	if voting == Unknown {
		return errors.New("the constitution's resolve.js, which counts the votes, was edited, or is not from a known release")
	}
	wanted := []string{"default/actions.js", "default/validate.js", "default/apply.js"}
	if voting == Managed {
		wanted = append(wanted, "managed/releases.js")
	}
	if voting == Seats {
		wanted = append(wanted, "seats/seats.js")
	}
	for _, path := range wanted {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.path == path }) {
			return fmt.Errorf("the constitution's part %s was edited, or is not from a known release", path)
		}
	}
	return nil
}

func changesBetween(old, next Rules, from string) []string {
	var changes []string
	if next.Rejects && !old.Rejects {
		changes = append(changes,
			"A proposal is rejected once at least half of the members have voted against it.",
			"When a member leaves, the open proposals that it has made or voted on are dropped, and so are those that can no longer pass.")
	}
	if next.ReplacesKeys && !old.ReplacesKeys {
		changes = append(changes, "One proposal can replace a member's key. The new key is active at once, and cannot vote on what the old one has voted on.")
	}
	if next.CountsFounders && !old.CountsFounders {
		changes = append(changes,
			"Founders count in every vote, even before they are active.",
			"An operator that a later proposal adds or changes is hidden from the application.")
	}
	if next.KeepsVoters && !old.KeepsVoters {
		changes = append(changes, "An active member whom a proposal sets again, for example with an encryption key, stays active and keeps its vote.")
	}
	if next.RaisesThreshold && !old.RaisesThreshold {
		changes = append(changes, "When a new share holder joins, the recovery threshold rises to a majority of the holders. Each rise replaces the ledger secret.")
	}
	if from < "0.3.0" {
		changes = append(changes, "Members get the actions and checks that were added since "+from+". Some of them need nodes of this release.")
	}
	if from <= "0.5.0" {
		changes = append(changes, "Members get the action set_retention. Nothing is deleted unless they vote for it.")
	}
	if from <= "0.6.0" {
		changes = append(changes, "Members get the actions set_lasting_root and remove_lasting_root. There is no root unless they vote for it.")
	}
	return append(changes, "All other open proposals are dropped when this one is accepted.")
}

// IsProposedBy reports whether a proposal sets the upgraded constitution, and does nothing else.
func (u *Upgrade) IsProposedBy(body []byte) bool {
	var proposal map[string]any // a struct would also match names in another case
	if json.Unmarshal(body, &proposal) != nil {
		return false
	}
	actions, _ := proposal["actions"].([]any)
	if len(actions) != 1 {
		return false
	}
	action, _ := actions[0].(map[string]any)
	args, _ := action["args"].(map[string]any)
	return action["name"] == "set_constitution" && len(args) == 1 && args["constitution"] == u.Text
}
