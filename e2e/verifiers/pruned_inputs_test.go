//go:build e2e

package verifiers

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

var prunedKind = &kind{inputs: prunedInputs, without: because("pruned files are put in order as whole ones are", reordered)}

const horizonTable = "public:synod.internal.horizon"

// retain lets the members drop the payments from before and after a recovery. The oracle gets the whole ledger, from a
// copy that was made before the vote.
func (w *world) retain(t *testing.T, s *service) {
	w.work(t, s, 1)
	w.recover(t, s)
	w.work(t, s, 2)
	w.completeCopy(t, s)
	s.horizon = seqnoOf(s.lastPayment().id)
	w.synod(t, s.asMember("proposal", "create", "--action", "set_retention", "--arg", fmt.Sprint("up_to=", s.horizon), "--vote", "--yes")...)
	testkit.Retry(t, 2*time.Minute, func() error {
		state := s.get("/node/state")
		if at(decode(state), "retention", "horizon") != float64(s.horizon) {
			return errors.New(string(state))
		}
		return nil
	})
	w.work(t, s, 3)
	s.ledger = w.completeCopy(t, s)
	s.ledger.addFacts(s.facts)
	// Before the horizon moves, the application replaces its last payment with that one's number.
	file, i := s.ledger.find(func(e entry) bool { return e.seqno() > s.horizon && e.tableAt(paymentsTable) >= 0 })
	blanked := s.ledger[file].entries[i]
	s.facts.add(blanked.seqno(), "contents", blanked.id(), "subledger:0", fmt.Sprintf("hex:fe%016x", s.horizon))
	s.trust = w.writeTrust(t, s)
}

// completeCopy ends the service's present file, and returns its complete files.
func (w *world) completeCopy(t *testing.T, s *service) (l ledger) {
	id := textAt(w.synod(t, s.asMember("proposal", "create", "--action", "trigger_ledger_chunk", "--vote")...), "transactionId")
	dir := filepath.Join(s.dir, "copy")
	testkit.Retry(t, 2*time.Minute, func() error {
		w.synod(t, s.asMember("ledger", "download", dir)...)
		l = slices.DeleteFunc(parseLedger(readFiles(dir)), func(c *chunk) bool { return !strings.HasSuffix(c.name, ".committed") })
		if len(l) == 0 || l[len(l)-1].last() < seqnoOf(id) {
			return fmt.Errorf("%s is in no complete file", id)
		}
		return nil
	})
	return l
}

// pruned returns a copy, as a node has it after it has pruned up to an entry.
func (l ledger) pruned(upTo int) ledger {
	l = parseLedger(l.files())
	for _, c := range l {
		c.prune(upTo)
	}
	return l
}

// find returns the file and the place of the first entry that matches.
func (l ledger) find(matches func(entry) bool) (file, index int) {
	for file, c := range l {
		index := slices.IndexFunc(c.entries, matches)
		if index >= 0 {
			return file, index
		}
	}
	panic("the ledger has no such entry")
}

func prunedInputs(w *world, _ *rand.Rand) []input {
	s := w.vault
	var list []input
	add := func(col column, name string, want verdict, l ledger) {
		list = append(list, input{column: col, name: name, owner: s, want: want, damaged: want == refused, files: l.files()})
	}
	add(honest, "pruned across a recovery", verified, s.ledger.pruned(s.horizon))
	add(honest, "pruned less far than the horizon", verified, s.ledger.pruned(s.horizon-1))
	paid, index := s.ledger.find(func(e entry) bool { return e.has("pay 100") })
	putBack := s.ledger.pruned(s.horizon)
	putBack[paid] = s.ledger[paid]
	add(honest, "an old whole file instead of a pruned one", verified, putBack)
	add(repeated, "old whole files beside the pruned ones", verified, slices.Concat(s.ledger, s.ledger.pruned(s.horizon)))

	// withoutVote has, in the place of the vote for the first application, what else the host wants.
	withoutVote := func(instead func(vote entry) []entry) ledger {
		l := s.ledger.pruned(s.horizon)
		file, i := l.find(func(e entry) bool { return e.has("export function vote") && e.has("edition 1") })
		l[file].entries = slices.Replace(l[file].entries, i, i+1, instead(l[file].entries[i])...)
		return l
	}
	nothing := func(entry) []entry { return nil }
	add(omitted, "a vote", refused, withoutVote(nothing))
	mixed := withoutVote(nothing)
	for i, c := range mixed {
		if len(c.entries) == len(s.ledger.pruned(s.horizon)[i].entries) {
			mixed[i] = s.ledger[i]
		}
	}
	add(omitted, "a vote, among whole files", refused, mixed)
	payment := s.ledger[paid].entries[index]
	add(changed, "a vote to a payment", refused, withoutVote(func(vote entry) []entry { return []entry{payment.numbered(vote.seqno())} }))
	add(omitted, "a payment above the horizon", refused, s.ledger.pruned(seqnoOf(s.lastPayment().id)))

	file, i := s.ledger.find(func(e entry) bool { return e.tableAt(horizonTable) >= 0 })
	add(omitted, "the files from the record on", refused, s.ledger.pruned(s.horizon)[:file])
	unsigned := s.ledger.pruned(s.horizon)[:file+1]
	unsigned[file].entries = unsigned[file].entries[:i+1]
	unsigned[file].open()
	add(unsignedEnd, "the record without its signature", refused, unsigned)

	asWhole := s.ledger.pruned(s.horizon)
	asWhole[0].commit()
	add(renamed, "a pruned file, as a whole one", refused, asWhole)

	unvoted := w.other.ledger.pruned(seqnoOf(w.other.lastPayment().id))
	return append(list, input{
		column: omitted, name: "payments of a service without a record", owner: w.other, key: trusting(w.other.identity), want: refused, damaged: true, files: unvoted.files(),
	})
}
