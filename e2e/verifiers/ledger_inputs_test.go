//go:build e2e

package verifiers

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

var ledgerKind = &kind{inputs: ledgerInputs}

// forge changes the last payment and the last application of bank, and keeps the size.
func forge(data []byte) []byte {
	return []byte(strings.NewReplacer("pay 300", "pay 900", "edition 3", "edition 9").Replace(string(data)))
}

// ledgerCopy is a copy of bank's ledger, with the means of a host that has no key.
type ledgerCopy struct {
	ledger
	middle *chunk // chosen by the seed
	index  int    // of an entry in middle, neither its first nor its last
	recent *chunk // has the last payment and the last application
	end    *chunk
}

func (w *world) copyLedger(random *rand.Rand) *ledgerCopy {
	l := &ledgerCopy{ledger: parseLedger(w.bank.ledger.files())}
	l.end = l.ledger[len(l.ledger)-1]
	for l.middle == nil || len(l.middle.entries) < 4 {
		l.middle = l.ledger[1+random.IntN(len(l.ledger)-2)]
	}
	l.index = 1 + random.IntN(len(l.middle.entries)-3)
	for _, c := range l.ledger {
		if c.first() <= seqnoOf(w.bank.lastPayment().id) {
			l.recent = c
		}
	}
	return l
}

func (l *ledgerCopy) remove(c *chunk) {
	l.ledger = slices.DeleteFunc(l.ledger, func(other *chunk) bool { return other == c })
}

func (l *ledgerCopy) forgedPayment() entry {
	return forge(l.recent.entries[slices.IndexFunc(l.recent.entries, func(e entry) bool { return e.has("pay 300") })])
}

// rewriteEnd forges all from the last payment on, and puts more payments in the place of the signatures.
func (l *ledgerCopy) rewriteEnd() {
	payment := l.forgedPayment()
	for i, e := range l.recent.entries {
		l.recent.entries[i] = forge(e)
		if e.seqno() > payment.seqno() && e.isSignature() {
			l.recent.entries[i] = payment.numbered(e.seqno())
		}
	}
	l.endWithRecent()
}

func (l *ledgerCopy) endWithRecent() {
	l.ledger = l.ledger[:slices.Index(l.ledger, l.recent)+1]
}

// renumber makes the sequence numbers in the middle file follow each other again.
func (l *ledgerCopy) renumber() {
	for i, e := range l.middle.entries {
		l.middle.entries[i] = e.numbered(l.middle.first() + i)
	}
}

func ledgerInputs(w *world, random *rand.Rand) []input {
	list := []input{
		{column: honest, name: "ledger", owner: w.bank, files: w.bank.ledger.files()},
		{column: anotherService, name: "its ledger", owner: w.other, files: w.other.ledger.files()},
	}
	// What a crash or a copy can leave behind is no damage. A verifier may accept the signed part of it.
	const damage, noDamage = true, false
	add := func(col column, name string, damaged bool, alter func(*ledgerCopy)) *ledgerCopy {
		l := w.copyLedger(random)
		alter(l)
		list = append(list, input{column: col, name: name, damaged: damaged, files: l.files()})
		return l
	}

	add(unsignedEnd, "in an open file", noDamage, func(l *ledgerCopy) {
		l.rewriteEnd()
		l.recent.open()
	})
	add(unsignedEnd, "in a committed file", damage, (*ledgerCopy).rewriteEnd)
	add(unsignedEnd, "a true vote without its signature", noDamage, func(l *ledgerCopy) {
		vote := slices.IndexFunc(l.recent.entries, func(e entry) bool { return e.tableAt("public:ccf.gov.modules") >= 0 })
		l.recent.entries = l.recent.entries[:vote+1]
		l.recent.open()
		l.endWithRecent()
	})
	add(unsignedEnd, "no signature at all", damage, func(l *ledgerCopy) {
		l.ledger = ledger{{entries: l.entries()[:1]}}
		l.ledger[0].open()
	})
	add(unsignedEnd, "a write inside the last signature", damage, func(l *ledgerCopy) {
		last := &l.end.entries[len(l.end.entries)-1]
		*last = last.withTables(last.tables(), l.forgedPayment().tables())
	})
	add(unsignedEnd, "a last signature of the node alone, in another view", damage, func(l *ledgerCopy) {
		last := &l.end.entries[len(l.end.entries)-1]
		*last = last.withTables(regexp.MustCompile(`"view":\d`).ReplaceAll((*last)[last.tableAt(signaturesTable):], []byte(`"view":9`)))
		copy((*last)[viewAt:], bytesOf(9, 4))
	})

	add(changed, "a payment and an application", damage, func(l *ledgerCopy) {
		for i, e := range l.recent.entries {
			l.recent.entries[i] = forge(e)
		}
	})
	add(changed, "one bit", damage, func(l *ledgerCopy) {
		e := l.middle.entries[l.index]
		e[publicAt+random.IntN(len(e)-publicAt)] ^= 1 << random.IntN(8)
	})
	add(changed, "the node's last signature", damage, func(l *ledgerCopy) {
		e := l.end.entries[len(l.end.entries)-1]
		changeDigit(e[bytes.Index(e, []byte(`"sig":"`))+30:])
	})
	add(changed, "the service's last signature", damage, func(l *ledgerCopy) {
		e := l.end.entries[len(l.end.entries)-1]
		changeDigit(e[e.tableAt(signaturesTable)-40:])
	})

	add(omitted, "an entry", damage, func(l *ledgerCopy) { l.middle.entries = slices.Delete(l.middle.entries, l.index, l.index+1) })
	add(omitted, "the first file", damage, func(l *ledgerCopy) { l.remove(l.ledger[0]) })
	add(omitted, "the last file", noDamage, func(l *ledgerCopy) { l.remove(l.end) })
	gap := add(omitted, "a file in the middle", damage, func(l *ledgerCopy) { l.remove(l.middle) }).middle
	list[len(list)-1].gap = fmt.Sprintf(`\b%d(-| to )%d\b`, gap.first(), gap.last())

	add(repeated, "an entry", damage, func(l *ledgerCopy) {
		l.middle.entries[l.index+1] = l.middle.entries[l.index]
		l.renumber()
	})
	add(repeated, "a file, forged and longer", noDamage, func(l *ledgerCopy) {
		l.rewriteEnd()
		l.recent.entries = append(l.recent.entries, l.recent.entries[len(l.recent.entries)-1].numbered(l.recent.last()+1))
		l.recent.commit()
		l.ledger = append(slices.Clone(w.bank.ledger), l.recent)
	})

	add(reordered, "two entries", damage, func(l *ledgerCopy) {
		slices.Reverse(l.middle.entries[l.index : l.index+2])
		l.renumber()
	})
	add(reordered, "two files", damage, func(l *ledgerCopy) { l.middle.name, l.end.name = l.end.name, l.middle.name })

	add(renamed, "a file, to promise more entries", damage, func(l *ledgerCopy) {
		l.end.name = fmt.Sprintf("ledger_%d-%d.committed", l.end.first(), l.end.last()+1+random.IntN(9))
	})
	add(renamed, "a forged file, as one of a recovery", noDamage, func(l *ledgerCopy) {
		l.rewriteEnd()
		l.recent.name += ".recovery"
	})
	return list
}
