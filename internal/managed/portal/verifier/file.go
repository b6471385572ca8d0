//go:build js && wasm

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
	"synod/internal/store/founding"
)

// fileOf returns what the browser knows of a key, except its votes.
func (all allSeen) fileOf(key string) *servicefile.File {
	seen := all[key]
	f := servicefile.New(key)
	if seen.Imported != nil {
		f.Add(seen.Imported)
	}
	own := &servicefile.File{Newest: seen.Anchor, At: seen.At, ReplacedBy: seen.ReplacedBy}
	own.Shown = own.Shown.With(servicefile.Transaction{TxID: seen.Committed})
	for _, earlier := range seen.Before {
		if all[earlier].Imported != nil {
			own.AddRemovals(all[earlier].Imported.Removals)
		}
		if seen.Anchor != nil { // else the recovery that has made the key may still wait for shares
			own.AddReplaced(earlier)
		}
	}
	f.Add(own)
	f.Anchor = seen.Anchor
	f.Baseline = all.baselineOf(key)
	return f
}

// seenOf adds what the browser has imported, and what a key inherits.
func (all allSeen) seenOf(key string) *recovery.Seen {
	seen := all[key].Seen
	seen.Baseline = all.baselineOf(key)
	if all[key].Imported != nil {
		f := all.fileOf(key)
		seen.Committed, seen.OtherViews = f.Transactions().Newest()
		seen.JoinPolicyOutdated = seen.JoinPolicyOutdated || (f.Baseline.IsKnown() && f.HasLaterRules())
		seen.ReplacedBy = f.ReplacedBy
	}
	for later, other := range all {
		if seen.ReplacedBy == "" && other.Imported != nil && slices.Contains(other.Imported.Replaces, key) {
			seen.ReplacedBy = later
		}
	}
	return &seen
}

type exportInput struct {
	Seen  allSeen            `json:"seen"`
	Key   string             `json:"key"`
	Votes []servicefile.Vote `json:"votes"`
}

func exportFile(_ *round, in exportInput) (string, error) {
	f := in.Seen.fileOf(in.Key)
	f.Votes = in.Votes
	text, err := json.MarshalIndent(f, "", "  ")
	return string(text) + "\n", err
}

type importInput struct {
	Seen allSeen  `json:"seen"`
	Keys []string `json:"keys"` // that the network has had, oldest first
	File []byte   `json:"file"`
}

// learned is what the browser saves for one key after an import.
type learned struct {
	Anchor   *founding.Anchor   `json:"anchor,omitempty"`
	Baseline recovery.Baseline  `json:"baseline,omitzero"`
	Votes    []servicefile.Vote `json:"votes,omitempty"` // only those of the file
	// Imported has the rest, for which the browser has no place of its own.
	Imported *servicefile.File `json:"imported,omitempty"`
}

// importFile returns what to save for the file's key, and for the network's keys after it.
func importFile(_ *round, in importInput) (map[string]learned, error) {
	other, err := servicefile.ParseImport(in.File)
	if err != nil {
		return nil, fmt.Errorf("this is not a member's file of a service: %w", err)
	}
	if !slices.ContainsFunc(other.Keys(), func(key string) bool { return slices.Contains(in.Keys, key) }) {
		return nil, errors.New("this is the file of another service, or of an earlier key: import the file of the network's newest key")
	}
	var device []recovery.Baseline
	for key := range in.Seen {
		device = append(device, in.Seen.baselineOf(key))
	}
	f := in.Seen.fileOf(other.Key)
	f.Import(other, device)
	own := learned{Anchor: f.Anchor, Baseline: f.Baseline, Votes: f.Votes, Imported: f}
	if servicefile.IsLater(f.Newest, f.Anchor) { // a browser's anchor follows each visit
		own.Anchor = f.Newest
	}
	f.Baseline, f.Votes, f.Passed = recovery.Baseline{}, nil, nil
	changed := map[string]learned{other.Key: own}
	for key, seen := range in.Seen {
		if slices.Contains(slices.Concat(seen.Before, seen.Baseline.Keys), other.Key) && key != other.Key {
			later := in.Seen.fileOf(key)
			later.TakeBans(other)
			changed[key] = learned{Baseline: later.Baseline, Votes: later.Votes}
		}
	}
	return changed, nil
}
