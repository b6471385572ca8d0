package signing

import (
	"slices"

	"synod/internal/trust/evidence"
)

// CheckPrevious checks the key that a recovering node names as the lost service's, for a member who has
// only a trust file. The key must follow from that file, and nothing that the member knows may have
// replaced it: otherwise the host could choose the ledger, and the anchor, of any earlier key.
func CheckPrevious(node *evidence.Gatherer, in Input, key string) error {
	if consortiumOf(in.Policy) == nil {
		return refuse(ReasonNoPrevious, "the policy is no trust file, so it does not say which service was lost")
	}
	d, err := beforeOpening(node, in)
	if err != nil {
		return err
	}
	known := d.lineage(nil)
	start := key // of the recoveries that the member has helped with, but not signed
	for _, c := range slices.Backward(d.all.Candidates) {
		if c.Key == start && !c.Copy && !slices.Contains(known, start) {
			start = c.Previous
		}
	}
	if !slices.Contains(known, start) {
		return refuse(ReasonNoPrevious, "the ledger is signed with the key %s, which does not follow from the trust file", key)
	}
	for _, r := range d.recordsOf(d.all, known...) {
		if !d.continues(r, start) {
			return refuse(ReasonNoPrevious, "the ledger is signed with the key %s, but you have already seen the later key %s", key, r.lastKey())
		}
	}
	return nil
}

// continues reports whether a key is the last one in a record, or a later one.
func (d *decision) continues(r *Record, key string) bool {
	if r.lastKey() == key || r.lastKey() == d.key {
		return true
	}
	later, err := d.follow(d.file).Key(key)
	if err == nil && slices.Contains(later.Replaces, r.lastKey()) {
		return true
	}
	return r.index(key) < 0 && d.provesKey(r.Consortium, key)
}
