//go:build e2e

package verifiers

import (
	"bytes"
	"math/rand/v2"
	"slices"
)

var (
	metadataKind  = &kind{inputs: metadataInputs}
	hiddenKind    = &kind{inputs: hiddenInputs}
	completeKind  = &kind{inputs: completeInputs}
	notarizedKind = &kind{inputs: notarizedInputs}
)

func metadataInputs(w *world, random *rand.Rand) []input {
	own, tagged := w.bank.lastPayment().metadata, w.bank.contract.receipt
	writer, time := path{"metadata", "writer"}, path{"metadata", "time"}
	return slices.Concat(w.receiptsOf(func(p payment) []byte { return p.metadata }), w.jsonAlterations(own, w.other.lastPayment().metadata, random), []input{
		{column: honest, name: "with a tag", data: tagged},
		{column: changed, name: "the writer", data: with(own, "mallory", writer...)},
		{column: changed, name: "the time", data: with(own, "2001-01-01T00:00:00Z", time...)},
		{column: changed, name: "the tag", data: with(tagged, "void", "metadata", "tags", 0)},
		{column: omitted, name: "the tag", data: without(tagged, "metadata", "tags")},
		{column: omitted, name: "the proof of a writer beside it", data: with(without(own, "metadata"), "mallory", "writer"), damaged: true},
		{column: repeated, name: "the writer, beside a false one", data: with(own, "mallory", "writer"), damaged: true},
		{column: reordered, name: "writer and time", data: swapped(own, writer, time)},
		{column: renamed, name: "another entry's metadata", data: with(own, at(decode(tagged), "metadata"), "metadata")},
	})
}

func hiddenInputs(w *world, random *rand.Rand) []input {
	p := w.bank.lastPayment()
	own, value := p.hidden, path{"applicationClaims", 0, "digest", "value"}
	falseEntry := at(decode(forge(p.saved)), "applicationClaims", 0, "ledgerEntry")
	return slices.Concat(w.receiptsOf(func(p payment) []byte { return p.hidden }), w.jsonAlterations(own, w.other.lastPayment().hidden, random), []input{
		{column: unsignedEnd, name: "contents beside it", data: with(own, "pay 900 EUR", "contents"), damaged: true},
		{column: unsignedEnd, name: "metadata beside it", data: with(own, at(decode(p.metadata), "metadata"), "metadata"), damaged: true},
		{column: changed, name: "the digest", data: with(own, digest(nil), value...), damaged: true},
		{column: repeated, name: "the claim, with a false entry", data: with(own, falseEntry, "applicationClaims", 0, "ledgerEntry"), damaged: true},
		{column: reordered, name: "the digest and the claims digest", data: swapped(own, value, path{"receipt", "leafComponents", "claimsDigest"}), damaged: true},
		{column: renamed, name: "the transaction", data: with(own, w.bank.payments[1].id, "transactionId"), damaged: true},
	})
}

// completeInputs alter an export of three parts: with a payment and the contract, with another payment, and without entries.
func completeInputs(w *world, random *rand.Rand) []input {
	s := w.bank
	linesOf := func(export []byte) [][]byte { return bytes.Split(bytes.TrimSpace(export), []byte("\n")) }
	file := func(parts ...[][]byte) []byte { return append(bytes.Join(slices.Concat(parts...), []byte("\n")), '\n') }
	l, foreign := linesOf(s.complete), linesOf(w.other.complete)
	replaced := func(index int, line []byte) []byte { return file(l[:index], [][]byte{line}, l[index+1:]) }
	forged := [][]byte{with(with(l[3], "pay 900 EUR", "contents"), s.lastPayment().id, "transactionId")}
	list := []input{
		{column: honest, name: "export", owner: s, data: s.complete},
		{column: honest, name: "before it was extended", data: file(l[:3])},
		{column: honest, name: "from before the recovery", data: s.olderComplete, key: trusting(*s.earlier)},
		{column: secondCertificate, name: "both keys of a recovery", data: s.bothComplete, key: trusting(*s.earlier, s.identity), want: verified},
		{column: trustFile, name: "extended after the recovery", data: s.bothComplete, key: w.presentTrust(), want: verified},
		{column: trustFile, name: "with a dropped entry", data: s.lostComplete, key: w.presentTrust(), want: refused},
		{column: anotherService, name: "its export", owner: w.other, data: w.other.complete},
		{column: anotherService, name: "its export after ours", data: file(l, foreign), key: trusting(s.identity, w.other.identity), damaged: true},
		{column: unsignedEnd, name: "an entry after the last manifest", data: file(l, forged)},
		{column: unsignedEnd, name: "a manifest that the recovery has dropped", data: s.lostComplete},
		{column: changed, name: "the contents", data: replaced(3, with(l[3], "pay 900 EUR", "contents"))},
		{column: changed, name: "the writer", data: replaced(3, with(l[3], "mallory", "writer"))},
		{column: changed, name: "the end", data: replaced(5, bytes.ReplaceAll(l[5], encode(at(decode(l[5]), "manifest", "end")), encode(s.lastPayment().id)))},
		{column: omitted, name: "the first line", data: file(l[1:])},
		{column: omitted, name: "the tag", data: replaced(1, without(l[1], "tags"))},
		{column: omitted, name: "the first part", data: file(l[3:])},
		{column: omitted, name: "the middle part", data: file(l[:3], l[5:])},
		{column: omitted, name: "the first manifest", data: file(l[:2], l[3:]), damaged: true},
		{column: omitted, name: "the last manifests", data: file(l[:4])},
		{column: repeated, name: "a line", data: file(l[:2], l[1:])},
		{column: repeated, name: "the last manifest", data: file(l, l[5:]), damaged: true},
		{column: reordered, name: "two lines", data: file(l[1:2], l[:1], l[2:])},
		{column: reordered, name: "two parts", data: file(l[:3], l[5:], l[3:5]), damaged: true},
		{column: renamed, name: "an entry's receipt as the manifest's", data: replaced(5, with(with(l[5], at(decode(s.contract.receipt), "receipt"), "receipt"), s.contract.id, "transactionId")), damaged: true},
	}
	for i, theirs := range foreign { // its contract and its manifest, as in our second and third lines
		for _, in := range w.jsonAlterations(l[i+1], theirs, random) {
			in.data = replaced(i+1, in.data)
			list = append(list, in)
		}
	}
	return append(list, w.packInputs(s.pack.complete)...)
}

// packInputs alter the lines of the pack in an export, wherever that has them. Each result is a well-formed pack.
func (w *world) packInputs(export []byte) []input {
	altered := func(col column, name, contents string) input {
		return input{column: col, name: name, data: bytes.ReplaceAll(export, encode(packContents), encode(contents)), want: refused}
	}
	asLine := bytes.Replace(export, append([]byte(`"contents":`), encode(packContents)...), []byte(`"contents":"opened","line":1,"lines":3`), 1)
	return []input{
		{column: honest, name: "with a pack", data: export},
		altered(changed, "a line of a pack", "synod-pack v1 3\nopened\nrejected\nclosed"),
		altered(omitted, "a line of a pack", "synod-pack v1 2\nopened\nclosed"),
		altered(repeated, "a line of a pack", "synod-pack v1 4\nopened\napproved\napproved\nclosed"),
		altered(reordered, "two lines of a pack", "synod-pack v1 3\napproved\nopened\nclosed"),
		{column: renamed, name: "a line with the proof of its pack", data: asLine, want: refused},
		{column: renamed, name: "a pack as one of its lines", data: bytes.Replace(export, []byte(`"contents":`), []byte(`"line":1,"lines":3,"contents":`), 1), want: refused},
		{column: unsignedEnd, name: "the lines of a pack", data: slices.Concat(export, w.bank.pack.lines), want: refused},
	}
}

// presentTrust returns the bank's newest trust file, with the list that leads to its earlier key.
func (w *world) presentTrust() *key {
	return &key{policy: w.bank.trust, listed: []identity{w.bank.identity}, successions: w.successions()}
}

// notarizedInputs alter the receipt of a contract, or the contract.
func notarizedInputs(w *world, random *rand.Rand) []input {
	own, foreign := w.bank.contract, w.other.contract
	other := func(text []byte) files { return files{"contract": text} }
	claimed := func(name string) path { return path{"applicationClaims", 0, "ledgerEntry", name} }
	list := append([]input{
		{column: honest, name: "file", owner: w.bank, data: own.receipt},
		{column: anotherService, name: "its file and receipt", owner: w.other, data: foreign.receipt, files: other(foreign.file)},
		{column: anotherService, name: "its file", data: own.receipt, files: other(foreign.file)},
		{column: unsignedEnd, name: "a line feed after the file", data: own.receipt, files: other(slices.Concat(own.file, []byte("\n")))},
		{column: changed, name: "the file, and its digest in the receipt", data: with(own.receipt, `{"sha256":"`+digest(foreign.file)+`"}`, claimed("contents")...), files: other(foreign.file)},
		{column: changed, name: "the time", data: with(own.receipt, "2001-01-01T00:00:00Z", "metadata", "time")},
		{column: omitted, name: "all of the file", data: own.receipt, files: other(nil)},
		{column: reordered, name: "contents and collection", data: swapped(own.receipt, claimed("contents"), claimed("collectionId"))},
		{column: renamed, name: "a payment's receipt", data: w.bank.lastPayment().metadata},
		{column: renamed, name: "a hidden receipt", data: w.bank.lastPayment().hidden},
	}, w.jsonAlterations(own.receipt, foreign.receipt, random)...)
	for i, in := range list {
		if in.files == nil {
			list[i].files = other(own.file)
		}
	}
	return list
}
