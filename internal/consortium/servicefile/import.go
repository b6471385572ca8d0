package servicefile

import (
	"cmp"
	"fmt"
	"slices"

	"synod/internal/base/textfile"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/trusted"
)

// ParseImport is Parse for a file that a person has brought. Its keys become the names of files.
func ParseImport(content []byte) (*File, error) {
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, err
	}
	f, err := Parse(text)
	if err != nil {
		return nil, err
	}
	for _, key := range f.Keys() {
		id, err := trusted.ParseFingerprint(key)
		if err != nil || id.Fingerprint() != key {
			return nil, fmt.Errorf("%.80q is not the key of a service", key)
		}
	}
	return f, nil
}

// Import takes the member's file of the same key from another device. device has all baselines of this device.
//
// A device keeps the anchor and the rules that it has, because only the member's vote or consent changes these.
func (f *File) Import(other *File, device []recovery.Baseline) {
	f.Baseline.TakeLifts(other.Baseline, device)
	f.Anchor = cmp.Or(f.Anchor, other.Anchor)
	f.Add(other)
	f.Baseline.Impose(other.Baseline)
}

// Add takes what only accumulates from another file of the same key. A ban that this file has lifted stays lifted.
func (f *File) Add(other *File) {
	f.addBaseline(other)
	f.addVotes(other)
	f.AddRemovals(other.Removals)
	f.AddReplaced(other.Replaces...)
	f.ReplacedBy = cmp.Or(f.ReplacedBy, other.ReplacedBy)
	f.Accepted = cmp.Or(f.Accepted, other.Accepted)
	if f.Passed == nil {
		f.Passed = other.Passed
	}
	f.Inherited = slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Inherited, other.Inherited))))
	if other.At.After(f.At) {
		f.At = other.At
	}

	f.Shown = f.Shown.With(other.Shown...)
	earlier := State{other.Newest, other.Root}
	if IsLater(other.Newest, f.Newest) {
		earlier = State{f.Newest, f.Root}
		f.Newest, f.Root = other.Newest, other.Root
	}
	for _, s := range append([]State{earlier, {Anchor: other.Anchor}}, other.Others...) {
		f.demand(s)
	}
}

// addBaseline compares the two join policies only if it is known which is the later one.
func (f *File) addBaseline(other *File) {
	b, later := other.Baseline, f
	if IsLater(other.Newest, f.Newest) {
		later = other
	}
	if f.Baseline.IsKnown() && !later.hasNewestJoinPolicy() {
		b.Shown = nil
	}
	f.Baseline.Add(b, later == other)
}

func (f *File) hasNewestJoinPolicy() bool {
	return f.Newest != nil && f.Newest.Tables.JoinPolicy == f.Baseline.ShownDigest
}

// demand keeps a state for the next comparison. A higher number does not stand for it: that may be of another history.
func (f *File) demand(s State) {
	covers := func(own State) bool {
		isSame := own.Anchor != nil && own.Anchor.Statement == s.Anchor.Statement && own.Anchor.Committed == s.Anchor.Committed
		return isSame && (s.Root == nil || (own.Root != nil && own.Root.Root == s.Root.Root))
	}
	if s.Anchor != nil && !slices.ContainsFunc(append([]State{{f.Newest, f.Root}, {Anchor: f.Anchor}}, f.Others...), covers) {
		f.Others = append(f.Others, s)
	}
}

// TakeBans takes the bans and the undecided votes of the member's file for any key of the service. It allows nothing.
func (f *File) TakeBans(other *File) {
	follows := other.Key == f.Key || slices.Contains(slices.Concat(other.Replaces, other.Baseline.Keys), f.Key)
	if follows && IsLater(other.Newest, f.Newest) && other.hasNewestJoinPolicy() {
		f.Baseline.AddLaterBans(other.Baseline)
	}
	f.Baseline.Impose(other.Baseline)
	f.addVotes(other)
}

func (f *File) addVotes(other *File) {
	for _, v := range other.Votes {
		f.Baseline.Vote(v.Vote) // this baseline may allow what the other has never known
		if !slices.ContainsFunc(f.Passed, func(passed recovery.Vote) bool { return passed.Proposal == v.Proposal }) {
			f.AddVote(v)
		}
	}
}

// AddRemovals keeps the later of two removals of the same thing.
func (f *File) AddRemovals(other Removals) {
	own := &f.Removals
	for _, r := range other.List {
		i := slices.IndexFunc(own.List, r.IsAbout)
		switch {
		case i < 0:
			own.List = append(own.List, r)
		case r.Held.TxID.SeqNo > own.List[i].Held.TxID.SeqNo:
			own.List[i] = r
		}
	}
	if other.At.After(own.At) {
		own.At = other.At
	}
}
