//go:build e2e

package verifiers

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"

	"synod/internal/lab/testkit"
)

var (
	jsonReceiptKind = &kind{inputs: jsonReceiptInputs}
	coseReceiptKind = &kind{inputs: coseReceiptInputs}
	savedEntryKind  = &kind{inputs: savedEntryInputs}
	exportKind      = &kind{inputs: exportInputs}
	rootKind        = &kind{inputs: rootInputs}
	forkKind        = &kind{inputs: forkInputs}
	recordKind      = &kind{inputs: recordInputs}
)

// receiptsOf returns the unaltered receipts in one format.
func (w *world) receiptsOf(format func(payment) []byte) []input {
	both := trusting(*w.bank.earlier, w.bank.identity)
	return []input{
		{column: honest, name: "receipt", owner: w.bank, data: format(w.bank.lastPayment())},
		{column: honest, name: "from before the recovery", data: format(w.bank.payments[0]), key: trusting(*w.bank.earlier)},
		{column: secondCertificate, name: "both keys of a recovery", data: format(w.bank.payments[0]), key: both, want: verified},
		{column: anotherService, name: "its receipt", owner: w.other, data: format(w.other.lastPayment())},
		{column: unsignedEnd, name: "a transaction that the recovery has dropped", data: format(w.bank.dropped)},
	}
}

// swapped exchanges two parts of a document.
func swapped(document []byte, a, b path) []byte {
	root := decode(document)
	return with(with(document, at(root, a...), b...), at(root, b...), a...)
}

// leafOf returns a transaction's leaf in the Merkle tree. All digests are in hex.
func leafOf(writeSet, evidence, claims string) string {
	return digest(testkit.Must(hex.DecodeString(writeSet + digest([]byte(evidence)) + claims)))
}

func (p payment) leaf() string {
	parts := at(decode(p.json), "leaf_components")
	return leafOf(textAt(parts, "write_set_digest"), textAt(parts, "commit_evidence"), textAt(parts, "claims_digest"))
}

func jsonReceiptInputs(w *world, random *rand.Rand) []input {
	own, foreign := w.bank.lastPayment().json, w.other.lastPayment().json
	endorsed := w.bank.get("/node/receipt?transaction_id=" + w.bank.payments[0].id)
	endorsements := at(decode(endorsed), "service_endorsements")
	leaf := w.bank.lastPayment().leaf()
	return slices.Concat(w.receiptsOf(func(p payment) []byte { return p.json }), w.jsonAlterations(own, foreign, random), []input{
		{column: honest, name: "with an endorsement", data: endorsed},
		{column: anotherService, name: "its receipt with a true endorsement", owner: w.other, data: with(foreign, endorsements, "service_endorsements")},
		{column: unsignedEnd, name: "a dropped transaction with a true endorsement", data: with(w.bank.dropped.json, endorsements, "service_endorsements")},
		{column: changed, name: "the claims", data: with(own, digest(nil), "leaf_components", "claims_digest")},
		{column: changed, name: "the node", data: with(own, digest(nil), "node_id")},
		{column: omitted, name: "all but the digest of the leaf", data: with(without(own, "leaf_components"), leaf, "leaf")},
		{column: repeated, name: "the true leaf beside false parts", data: with(with(own, digest(nil), "leaf_components", "claims_digest"), leaf, "leaf")},
		{column: reordered, name: "two digests", data: swapped(own, path{"leaf_components", "claims_digest"}, path{"leaf_components", "write_set_digest"})},
	})
}

func coseReceiptInputs(w *world, random *rand.Rand) []input {
	p := w.bank.lastPayment()
	e := w.bank.ledger.entries()[seqnoOf(p.id)-1]
	claims, writeSet := string(e[claimsAt:claimsAt+sha256.Size]), string(testkit.Must(hex.DecodeString(digest(e))))
	replaced := func(pairs ...string) []byte { return []byte(strings.NewReplacer(pairs...).Replace(string(p.cose))) }
	flipped := func(index int) []byte {
		data := slices.Clone(p.cose)
		data[index] ^= 1 << random.IntN(8)
		return data
	}

	// The header with the proofs is not signed. In CBOR it is {396: {-1: [proof]}}, and null and the signature follow.
	const header, afterProof = "\x19\x01\x8c\xa1\x20", 1 + 2 + 96
	proof := string(p.cose[bytes.Index(p.cose, []byte(header))+len(header)+1 : len(p.cose)-afterProof])
	proofs := func(list string) []byte { return replaced(header+"\x81"+proof, header+list) }
	besideProof := func(pair string) []byte { return replaced(header+"\x81"+proof, "\x19\x01\x8c\xa2\x20\x81"+proof+pair) }
	zeros := "\x58\x20" + strings.Repeat("\x00", sha256.Size)
	falseProof := strings.Replace(proof, claims, writeSet, 1)

	return append(w.receiptsOf(func(p payment) []byte { return p.cose }), []input{
		{column: unsignedEnd, name: "a second receipt", data: slices.Concat(p.cose, w.other.lastPayment().cose)},
		{column: changed, name: "the claims", data: proofs("\x81" + falseProof)},
		{column: changed, name: "the signature", data: flipped(len(p.cose) - 1), want: refused},
		{column: changed, name: "one bit", data: flipped(random.IntN(len(p.cose)))},
		{column: omitted, name: "the proof", data: proofs("\x80"), want: refused},
		{column: omitted, name: "the end", data: p.cose[:random.IntN(len(p.cose))], want: refused},
		{column: repeated, name: "the proof, first false", data: proofs("\x82" + falseProof + proof)},
		{column: repeated, name: "the proof, then false", data: proofs("\x82" + proof + falseProof)},
		{column: unsignedEnd, name: "a false consistency proof", data: besideProof("\x21\x81\x58\x49\xa2\x01" + zeros + "\x02\x81\x82\xf4" + zeros), want: refused},
		{column: unsignedEnd, name: "a proof of an unknown type", data: besideProof("\x22\x81\x41x"), want: refused},
		{column: reordered, name: "two digests", data: replaced(claims, writeSet, writeSet, claims)},
		{column: renamed, name: "the transaction", data: replaced("ce:"+p.id, "ce:9"+p.id[1:])},
	}...)
}

func savedEntryInputs(w *world, random *rand.Rand) []input {
	own := w.bank.lastPayment().saved
	claimed := func(name string) path { return path{"applicationClaims", 0, "ledgerEntry", name} }
	return slices.Concat(w.receiptsOf(func(p payment) []byte { return p.saved }), w.jsonAlterations(own, w.other.lastPayment().saved, random), []input{
		{column: changed, name: "the payment", data: forge(own)},
		{column: renamed, name: "the transaction", data: with(own, w.bank.payments[1].id, "transactionId")},
		{column: reordered, name: "contents and collection", data: swapped(own, claimed("contents"), claimed("collectionId"))},
	})
}

func exportInputs(w *world, random *rand.Rand) []input {
	lines := bytes.Split(bytes.TrimSpace(w.bank.export), []byte("\n"))
	first, second, third := lines[0], lines[1], lines[2]
	file := func(lines ...[]byte) []byte { return append(bytes.Join(lines, []byte("\n")), '\n') }
	list := []input{
		{column: honest, name: "export", owner: w.bank, data: w.bank.export},
		{column: anotherService, name: "its export", owner: w.other, data: w.other.export},
		{column: unsignedEnd, name: "a line without a receipt", data: file(first, second, without(forge(third), "receipt"))},
		{column: changed, name: "the contents beside the receipt", data: file(first, second, with(third, "pay 900 EUR", "contents"))},
		{column: omitted, name: "a line", data: file(first, third)},
		{column: repeated, name: "a line", data: file(first, second, second, third), damaged: true},
		{column: reordered, name: "two lines", data: file(first, third, second), damaged: true},
		{column: renamed, name: "the contents, beside false ones", data: file(first, second, bytes.Replace(third, []byte(`"contents":`), []byte(`"contents":"pay 900 EUR","CONTENTS":`), 1))},
	}
	for _, in := range w.jsonAlterations(third, bytes.TrimSpace(w.other.export), random) {
		in.data = file(first, second, in.data)
		list = append(list, in)
	}
	return append(list, w.packInputs(w.bank.pack.receipts)...)
}

// olderRoot returns the first signed root after the recovery.
func (w *world) olderRoot() any { return at(decode(w.rootAfterRecovery), "root") }

// rootInputs are responses of /node/root, with the proof that their root extends olderRoot.
func rootInputs(w *world, random *rand.Rand) []input {
	own := w.bank.get(fmt.Sprint("/node/root?since=", seqnoOf(textAt(w.olderRoot(), "transaction_id"))))
	foreign := w.other.get("/node/root?since=2")
	list := w.jsonAlterations(own, foreign, random)
	for i, in := range list {
		list[i].damaged = !reflect.DeepEqual(at(decode(in.data), "proof"), at(decode(own), "proof"))
	}
	return append([]input{
		{column: honest, name: "root", owner: w.bank, data: own},
		{column: renamed, name: "the view", data: with(own, "9"+textAt(decode(own), "root", "transaction_id")[1:], "root", "transaction_id")},
		{column: anotherService, name: "its root", owner: w.other, data: foreign},
	}, list...)
}

// forkInputs begin with a recorded fork, because only a service's key can make one.
func forkInputs(w *world, random *rand.Rand) []input {
	vectors := listAt(decode(read(testkit.Repo("receipt/testdata/clients/vectors.json"))), "cases")
	vector := vectors[slices.IndexFunc(vectors, func(v any) bool { return at(v, "name") == "fork: two sizes" })]
	forked := &service{name: "the forked service", identity: identityOf(textAt(vector, "service_certificate")), facts: facts{}}
	forked.facts.add(0, "key", forked.fingerprint)
	forked.facts.add(0, "fork", at(vector, "fork", "older", "root"), at(vector, "fork", "newer", "root"))

	newer := decode(rootInputs(w, random)[0].data)
	oneHistory := encode(object{"version": 1, "older": w.olderRoot(), "newer": at(newer, "root"), "proof": at(newer, "proof")})
	own := encode(at(vector, "fork"))
	return append([]input{
		{column: honest, name: "fork", owner: forked, data: own},
		{column: changed, name: "the older root", data: with(own, digest(nil), "older", "root")},
		{column: renamed, name: "one history as a fork", owner: w.bank, key: trusting(w.bank.identity), data: oneHistory},
		{column: changed, name: "the proof of one history", owner: w.bank, key: trusting(w.bank.identity), data: with(oneHistory, digest(nil), "proof", 0)},
	}, w.jsonAlterations(own, oneHistory, random)...)
}

func recordInputs(w *world, random *rand.Rand) []input {
	own, foreign := w.bank.record, w.other.record
	grafted := own
	for _, part := range []string{"members", "proposals", "rows", "application"} {
		grafted = with(grafted, at(decode(foreign), "history", part), "history", part)
	}
	proposals := slices.Sorted(maps.Keys(at(decode(own), "history", "proposals").(object)))
	voter := textAt(decode(own), "history", "proposals", proposals[0], "proposer")
	return append([]input{
		{column: honest, name: "record", owner: w.bank, data: own},
		{column: anotherService, name: "its record", owner: w.other, data: foreign},
		{column: anotherService, name: "its members and ballots", data: grafted},
		{column: anotherService, name: "its key as the earlier one", data: with(with(own, w.other.certificate, "previous"), w.other.certificate, "history", "services", 0, "certificate")},
		{column: changed, name: "the side of a vote", data: with(own, false, "history", "proposals", proposals[0], "votes", voter)},
		{column: changed, name: "the range of an endorsement", data: with(own, w.bank.dropped.id, "history", "endorsements", 1, "endorsement_epoch_end")},
		{column: renamed, name: "a proposal", data: bytes.ReplaceAll(own, []byte(proposals[0]), []byte(digest(nil)))},
	}, w.jsonAlterations(own, foreign, random)...)
}
