package signing

import (
	"cmp"
	"slices"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Succeed returns all that a member can sign without being asked: the successions to the present key, and
// its earlier statements that the service lacks. It can be repeated, also on a service without a recovery.
func Succeed(node *evidence.Gatherer, in Input, want Recovery) (*Output, error) {
	d, err := newDecision(node, in)
	if err != nil {
		return nil, err
	}
	offer, err := d.readOfferFor(want)
	if err != nil {
		return nil, err
	}
	named, err := d.named(want, offer.Ledger() != nil)
	if err != nil {
		return nil, err
	}
	if len(named) == 0 {
		err = d.resume(want)
	} else {
		err = d.succeed(named, offer, want)
	}
	if err != nil {
		return nil, err
	}
	for _, s := range d.record.Successions {
		d.due = append(d.due, s)
		d.out.OldKeys = append(d.out.OldKeys, s.OldKey)
	}
	d.repeatMembers()
	return d.finish()
}

// named returns the keys by which the member names the lost service, or none if no succession is due.
func (d *decision) named(want Recovery, recovered bool) ([]string, error) {
	noted := d.all.candidate(d.key)
	isCopy := noted.Copy && !want.ReplaceOriginal
	keys := []string{want.Previous}
	if !isCopy {
		keys[0] = cmp.Or(want.Previous, noted.Previous)
	}
	if d.file != nil {
		keys = append(keys, d.in.Policy.Service[0].Value)
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return key == "" || key == d.key })
	switch {
	case isCopy && len(keys) > 0:
		return nil, refuse(ReasonCopy, "according to your saved state, this service is a copy, so it does not replace the original")
	case len(keys) > 0:
		return keys, nil
	case isCopy || !recovered || d.file != nil || d.all.Of(d.key) != nil:
		return nil, nil
	}
	records := d.recordsOf(d.all, d.key)
	if len(records) != 1 {
		// The host could pass off a fork of one service as the recovery of another. That also holds for a member
		// with only one record: it has none of a service in which an earlier release has activated it.
		return nil, refuse(ReasonNoPrevious, "you must say which service this recovery continues")
	}
	return []string{records[0].lastKey()}, nil
}

// lineage returns the named keys, and all that the member knows to be of the same service.
func (d *decision) lineage(named []string) []string {
	keys := slices.Concat(named, d.follow(d.file).Fingerprints())
	for _, c := range slices.Backward(d.all.Candidates) {
		// This recovery ended before the member could sign it.
		if slices.Contains(keys, c.Key) && !c.Copy && d.all.Of(c.Key) == nil {
			keys = append(keys, c.Previous)
		}
	}
	for _, r := range d.recordsOf(d.all, keys...) {
		for _, k := range r.Keys {
			keys = append(keys, k.Fingerprint)
		}
		keys = append(keys, d.follow(r.Consortium).Fingerprints()...)
	}
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return key == "" || key == d.key })
}

// succeed checks the recovery, and adds its successions to the record.
func (d *decision) succeed(named []string, offer *recovery.Offer, want Recovery) error {
	if d.anchor == nil {
		return refuse(ReasonNotOpen, "the service is not open yet")
	}
	known := d.lineage(named)
	path := offer.Path()
	steps := 1 + d.newestKnown(path, named, known)
	if steps == 0 {
		return refuse(ReasonRecovery, "no recovery leads from the key %s to the service %s", named[0], d.key)
	}
	err := d.checkCopies(offer, known, want.ReplaceOriginal)
	if err != nil {
		return err
	}
	previous := path[steps-1]
	lastKept := offer.Ledger().Last

	// A member that has missed a recovery can have two records of one service. Both bind it.
	records := d.recordsOf(d.all, slices.Concat(known, path[:steps], []string{d.key})...)
	lost, err := d.compare(records, lastKept.SeqNo, want)
	if err != nil {
		return err
	}
	d.merge(records, previous)
	var dropped []string
	if !d.hasSigned(previous) {
		// The member has chosen the certificate that it signs for.
		facts := recovery.Known{Key: previous, Lacking: lost.floors, Hardware: d.anchor.Hardware, Named: true}
		want.Copy = false // that answers no doubt about a successor
		reviewed, err := d.judge(offer, facts, records, want)
		if err != nil {
			return err
		}
		d.out.Notices = reviewed.Verdict.Notices
		d.out.Again = reviewed.Verdict.Again
		dropped = reviewed.Verdict.Dropped
	}
	err = d.refuseLoss(lost, want)
	if err != nil {
		return err
	}
	if lost.noProof != nil {
		const advice = "no node proves the earlier history, so older trust files cannot follow: make a new one with synod trust write"
		d.out.Warnings = append(d.out.Warnings, recovery.Finding{Kind: recovery.Loss, Text: advice})
	}
	for _, r := range records {
		if !want.ReplaceOriginal && r.lastKey() != d.key && r.Address != "" && r.Address != d.in.Address {
			d.out.Replaces = append(d.out.Replaces, Original{Address: r.Address, Certificate: r.Certificate})
		}
	}
	d.addKeys(path, known)
	d.noteKeepersFile()
	for _, k := range d.record.Keys {
		reachesPrevious := k.Fingerprint != previous && d.provesKey(k.First, previous)
		if k.Abandoned || reachesPrevious || !slices.Contains(known, k.Fingerprint) || d.hasSigned(k.Fingerprint) {
			continue
		}
		d.addSuccession(k.Fingerprint, lastKept)
	}
	// The original still runs under a key that the restore lacks. Its hosts and keepers trust only that key.
	for _, key := range dropped {
		if want.ReplaceOriginal && key != d.key && !slices.Contains(path, key) && !d.hasSigned(key) {
			d.addSuccession(key, succession.GivenUp)
		}
	}
	d.all.Forget(d.key)
	d.advance()
	return nil
}

func (d *decision) addSuccession(oldKey string, lastKept synod.TxID) {
	s := d.statement(succession.KindSuccession)
	s.OldKey = oldKey
	s.LastKept = lastKept
	d.record.Successions = append(d.record.Successions, s)
}

// checkCopies keeps a copy from succeeding its original by way of another recovery. Members try things
// out in a copy that they would not accept in the original.
func (d *decision) checkCopies(offer *recovery.Offer, known []string, replaceOriginal bool) error {
	path := offer.Path()
	for i, key := range path {
		noted := d.all.candidate(key)
		// The review sees only the marks since the newest known key, but the member signs for earlier ones too.
		if !noted.Copy && !offer.IsMarkedAsCopy(key) {
			continue
		}
		originals := append([]string{noted.Previous}, path[i+1:]...)
		at := slices.IndexFunc(originals, func(original string) bool { return slices.Contains(known, original) })
		if at < 0 {
			continue // the member signs only for the copy's own clients
		}
		if !noted.Copy {
			later := append([]string{d.key}, path[:i+1]...)
			if replaceOriginal || d.hasReplaced(later, originals[at:]) {
				continue
			}
			return refuse(ReasonCopy, "this service was recovered from %.64q, which according to a member is a copy, so it does not replace the original", key)
		}
		replacedByMajority := slices.Contains(d.recordsOf(d.all, key), d.all.Of(originals[at]))
		if !replaceOriginal && !replacedByMajority {
			return refuse(ReasonCopy, "this service was recovered from %s, which according to your saved state is a copy, so it does not replace the original", key)
		}
		d.all.Forget(key)
	}
	return nil
}

// hasReplaced reports whether the member's record or trust file already leads from an original to one of the later keys.
func (d *decision) hasReplaced(later, originals []string) bool {
	records := d.recordsOf(d.all, later...)
	byFile := slices.ContainsFunc(later, func(key string) bool { return d.provesKey(d.file, key) })
	return slices.ContainsFunc(originals, func(original string) bool {
		return slices.Contains(records, d.all.Of(original)) || (byFile && original == d.fileKey())
	})
}

// addKeys adds the known keys of a path to the record, in the order of the history. A named key that the
// history lacks is left out: the member may have mixed up the files of two services.
func (d *decision) addKeys(path, known []string) {
	r := d.record
	at := len(r.Keys)
	for _, key := range path {
		switch {
		case r.index(key) >= 0:
			at = r.index(key)
		case slices.Contains(known, key):
			r.Keys = slices.Insert(r.Keys, at, Key{Fingerprint: key})
		}
	}
}

// noteKeepersFile gives a First to the key of a keeper's trust file, whose record may begin only with a recovery.
// The keeper would otherwise sign for that key again in each later one. It cannot know the thresholds of other
// trust files, so it assumes the highest.
func (d *decision) noteKeepersFile() {
	i := d.record.index(d.fileKey())
	if !d.in.Keeper || i < 0 || d.record.Keys[i].First != nil {
		return
	}
	strictest := *d.file
	strictest.Threshold = len(strictest.Members)
	d.record.Keys[i].First = &strictest
}

func (d *decision) hasSigned(oldKey string) bool {
	return slices.ContainsFunc(d.record.Successions, func(s succession.Statement) bool { return s.OldKey == oldKey })
}
