package servicefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/removal"
	"synod/internal/store/founding"
	"synod/receipt"
)

// Version follows founding.AnchorVersion, which is that of a file with only an anchor.
const Version = 2

// File is what a device remembers of one key of a service. A new key's file begins with the bans, the removals and
// the votes of the keys before it. So the newest file is enough, and a copy of the service never changes the original's.
type File struct {
	Version int    `json:"version"`
	Key     string `json:"service_key"`
	// ReplacedBy is the key to which a trust file has led from this one, and Replaces has those from which it has led here.
	ReplacedBy string   `json:"replaced_by,omitempty"`
	Replaces   []string `json:"replaces,omitempty"`

	// Anchor follows only the member's own acts, because a recovery takes its digests as known to the member.
	Anchor *founding.Anchor `json:"anchor,omitempty"`
	// Newest is what any connection has last verified.
	Newest *founding.Anchor    `json:"newest,omitempty"`
	Root   *receipt.SignedRoot `json:"root,omitempty"` // of Newest
	At     time.Time           `json:"at,omitzero"`
	// Shown has the transactions that commands have shown as committed, and Others the states that another file has
	// brought or displaced. Both stay until a comparison covers them, because a host can break that comparison.
	Shown  Transactions `json:"shown,omitempty"`
	Others []State      `json:"others,omitempty"`

	Baseline recovery.Baseline `json:"baseline,omitzero"`
	Removals Removals          `json:"removals,omitzero"`
	Votes    []Vote            `json:"votes,omitempty"`
	Passed   []recovery.Vote   `json:"passed,omitempty"`
	// Inherited has the proposals whose votes were copied from earlier keys, so that each is copied once.
	Inherited []string `json:"inherited,omitempty"`
	// Accepted is the digest of the founding statement that the member has approved, or whose loss it has accepted.
	Accepted string `json:"accepted,omitempty"`

	// An import leaves the rest out, because it holds only for the device that has saved it.

	// Consents has recovery.Seen.Accepted.
	Consents map[synod.MemberID][]string `json:"consents,omitempty"`
	// Settled has the transactions of the device's files that Newest extends, or that the member has given up.
	Settled   map[string]string `json:"settled,omitempty"`
	Proposals []Proposal        `json:"proposals,omitempty"`
	// Visit belongs to package changes.
	Visit json.RawMessage `json:"visit,omitempty"`
	// Migrated has the digests of the files of releases up to 0.6.0 whose content is in this one.
	Migrated map[string]string `json:"migrated,omitempty"`
}

// State is a committed state of the service. Root may be nil.
type State struct {
	Anchor *founding.Anchor    `json:"anchor"`
	Root   *receipt.SignedRoot `json:"root,omitempty"`
}

// Removals has those that the member knows to be decided. At is zero while the key has no list of its own.
type Removals struct {
	At   time.Time    `json:"at"`
	List removal.List `json:"removals"`
}

// Vote is a yes vote whose result the member has not seen.
type Vote struct {
	recovery.Vote
	// Statement is the digest of the founding statement under which the member has voted.
	Statement string `json:"statement,omitempty"`
	// Removals go to File.Removals when the proposal has passed.
	Removals removal.List `json:"removals,omitempty"`
}

// Proposal has the digests of what a proposal does to the members and to the firmware, as the member has first read it.
type Proposal struct {
	ID       string `json:"id"`
	Members  string `json:"members"`
	Firmware string `json:"firmware"`
}

// New returns the file of a key about which nothing is known.
func New(key string) *File { return &File{Version: Version, Key: key} }

// ErrOnlyAnchor is the error of Parse for what releases up to 0.6.0 have saved in anchors/.
var ErrOnlyAnchor = errors.New("it has only an anchor, and no bans or votes")

// Parse reads the text of a file.
func Parse(text []byte) (*File, error) {
	f := &File{}
	err := textfile.UnmarshalUnique(text, f)
	switch {
	case err != nil:
		return nil, err
	case f.Version == 0 || f.Key == "":
		return nil, errors.New("it lacks a version or a service's key")
	case f.Version == founding.AnchorVersion:
		return nil, ErrOnlyAnchor
	case f.Version != Version:
		return nil, fmt.Errorf("it has version %d, and this release reads version %d", f.Version, Version)
	}
	isForeign := func(a *founding.Anchor) bool { return a != nil && a.ServiceKey != f.Key }
	isWrong := func(s State) bool { return s.Anchor == nil || isForeign(s.Anchor) }
	if isForeign(f.Anchor) || isForeign(f.Newest) || slices.ContainsFunc(f.Others, isWrong) {
		return nil, errors.New("it has a state that is not of its own key")
	}
	return f, nil
}

// Keys returns the key, and all other keys of the service that the file names.
func (f *File) Keys() []string {
	keys := slices.Concat([]string{f.Key}, f.Replaces, f.Baseline.Keys)
	if f.ReplacedBy != "" {
		keys = append(keys, f.ReplacedBy)
	}
	return keys
}

// Undecided returns Votes as a review reads them.
func (f *File) Undecided() []recovery.Vote {
	var votes []recovery.Vote
	for _, v := range f.Votes {
		votes = append(votes, v.Vote)
	}
	return votes
}

// AddVote keeps the first vote for each proposal.
func (f *File) AddVote(v Vote) {
	if !slices.ContainsFunc(f.Votes, func(old Vote) bool { return old.Proposal == v.Proposal }) {
		f.Votes = append(f.Votes, v)
	}
}

// AddReplaced adds keys to Replaces.
func (f *File) AddReplaced(keys ...string) {
	for _, key := range keys {
		if key != f.Key && !slices.Contains(f.Replaces, key) {
			f.Replaces = append(f.Replaces, key)
		}
	}
}
