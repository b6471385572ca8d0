package release

import (
	"cmp"

	"synod/internal/managed/model"
)

// OfKind returns what the nodes of a network with a model.Desired.Kind run. It reports false for a ledger if
// the release lacks synod-ledger.
func (r Release) OfKind(kind string) (Release, bool) {
	ledger := r.Ledger
	r.Ledger = nil
	switch {
	case kind != model.KindLedger:
		return r, true
	case ledger == nil:
		return Release{}, false
	}
	part := *ledger
	part.Name, part.AddedAt, part.Notes = r.Name, r.AddedAt, r.Notes
	part.Version = cmp.Or(part.Version, r.Version)
	return part, true
}

// Find is like Source.Get, followed by OfKind.
func Find(s Source, name, kind string) (Release, bool) {
	r, ok := s.Get(name)
	if !ok {
		return Release{}, false
	}
	return r.OfKind(kind)
}
