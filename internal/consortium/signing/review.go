package signing

import (
	"slices"

	"synod/internal/consortium/recovery"
	"synod/internal/trust/evidence"
)

// Reviewed is a recovery whose doubts a member has answered.
type Reviewed struct {
	// Verdict is nil if the member has nothing to approve, because its files already stand at this key.
	Verdict *recovery.Verdict
	// Approval is also nil while no host has vouched for a virtual node.
	Approval *recovery.Approval
	// Previous is the newest key before this one that the member knows.
	Previous string
	// Operators has the keys of the lost service's operator members, from the member's record.
	Operators []string
	Copy      bool
}

// Review finds the lost service in a member's files, and has its recovery reviewed before a vote or a share.
// So the service need not be open. It changes no record.
func Review(node *evidence.Gatherer, in Input, want Recovery) (*Reviewed, error) {
	d, err := beforeOpening(node, in)
	if err != nil {
		return nil, err
	}
	offer, err := d.readOfferFor(want)
	if err != nil {
		return nil, err
	}
	path := offer.Path()
	want.Copy = (want.Copy || d.all.IsCopy(d.key)) && !want.ReplaceOriginal
	neverLost := len(path) == 0 && want.Previous == d.key
	if neverLost || d.all.Of(d.key) != nil || d.fileKey() == d.key {
		return &Reviewed{Previous: want.Previous, Copy: want.Copy}, nil
	}
	named, err := d.namedBefore(path, want.Previous)
	if err != nil {
		return nil, err
	}
	lineage := d.lineage(named)
	newest := d.newestKnown(path, named, lineage)
	known := recovery.Known{Key: path[newest], Lineage: lineage, Named: want.Named, Hosts: want.Hosts}
	records := d.recordsOf(d.all, lineage...)
	var operators []string
	for _, record := range records {
		operators = record.Operators // the newest record comes last
	}
	if len(known.Hosts) == 0 {
		known.Hosts = operators
	}
	r, err := d.judge(offer, known, records, want)
	if err != nil {
		return nil, err
	}
	r.Operators = operators
	return r, nil
}

// beforeOpening is newDecision without a root and members, which a recovering service cannot prove.
func beforeOpening(node *evidence.Gatherer, in Input) (*decision, error) {
	d, err := parseInput(in)
	if err != nil {
		return nil, err
	}
	d.moment, err = newMoment(node, in.Service)
	if err != nil {
		return nil, err
	}
	return d, d.readMessages()
}

// fileKey returns the key in the member's trust file, or "".
func (d *decision) fileKey() string {
	if d.file == nil {
		return ""
	}
	return d.in.Policy.Service[0].Value
}

// namedBefore returns the keys by which the member names the lost service. Each must lead to the path, so
// that the files of two services never let the host choose between them.
func (d *decision) namedBefore(path []string, previous string) ([]string, error) {
	named := []string{previous, d.fileKey(), d.all.candidate(d.key).Previous}
	named = slices.DeleteFunc(named, func(key string) bool { return key == "" || key == d.key })
	if len(named) == 0 {
		// The member has chosen the address, and the record says which service it has met there.
		for _, r := range d.all.Services {
			if r.Address != "" && r.Address == d.in.Address {
				named = append(named, r.lastKey())
			}
		}
		if len(named) != 1 {
			return nil, refuse(ReasonNoPrevious, "you must say which service this recovery continues")
		}
	}
	for _, key := range named {
		record := d.all.Of(key)
		isSame := func(earlier string) bool { return earlier == key || (record != nil && record.index(earlier) >= 0) }
		if !slices.ContainsFunc(path, isSame) {
			return nil, refuse(ReasonRecovery, "no recovery leads from the key %s to the service %s", key, d.key)
		}
	}
	return named, nil
}
