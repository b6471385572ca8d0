//go:build e2e

package verifiers

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file reads and writes ledger files without the product's code, so that a mistake there cannot mislead the oracle.

// Offsets in an entry.
const (
	sizeAt        = 2 // 6 bytes: the size of all after the header
	headerSize    = 8
	seqnoAt       = 24
	viewAt        = 32
	publicSizeAt  = 36
	publicAt      = 44
	publicSeqnoAt = 45
	claimsAt      = 53
	tablesAt      = 125
)

var little = binary.LittleEndian

// number reads an integer of any width.
func number(b []byte) (n int) {
	for _, digit := range slices.Backward(b) {
		n = n<<8 | int(digit)
	}
	return n
}

// bytesOf writes an integer with the given width.
func bytesOf(n, width int) []byte { return little.AppendUint64(nil, uint64(n))[:width] } //nolint:gosec // not negative

// entry is the bytes of a transaction.
type entry []byte

func (e entry) seqno() int { return number(e[seqnoAt:viewAt]) }
func (e entry) id() string { return fmt.Sprint(number(e[viewAt:publicSizeAt]), ".", e.seqno()) }

func (e entry) has(text string) bool { return bytes.Contains(e, []byte(text)) }

// tableAt returns the offset of the writes to a public table, or -1.
func (e entry) tableAt(name string) int {
	return bytes.Index(e, append(bytesOf(len(name), 8), name...))
}

const signaturesTable = "public:ccf.internal.signatures"

func (e entry) isSignature() bool { return e.tableAt(signaturesTable) >= 0 }

// tables returns the writes to all public tables.
func (e entry) tables() []byte { return e[tablesAt : publicAt+number(e[publicSizeAt:publicAt])] }

// withTables returns a copy with other public writes, and no private ones.
func (e entry) withTables(tables ...[]byte) entry {
	made := slices.Concat(e[:tablesAt], slices.Concat(tables...))
	copy(made[sizeAt:], bytesOf(len(made)-headerSize, 6))
	copy(made[publicSizeAt:], bytesOf(len(made)-publicAt, 8))
	return made
}

// numbered returns a copy with another sequence number.
func (e entry) numbered(seqno int) entry {
	made := slices.Clone(e)
	copy(made[seqnoAt:], bytesOf(seqno, 8))
	copy(made[publicSeqnoAt:], bytesOf(seqno, 8))
	return made
}

// chunk is a ledger file.
type chunk struct {
	name    string
	entries []entry

	// Only a pruned file has these. It may lack its first entry.
	start, prunedTo int
	view            []byte
}

func (c *chunk) first() int { return cmp.Or(c.start, c.entries[0].seqno()) }

func (c *chunk) last() int {
	if c.prunedTo != 0 {
		return c.entries[len(c.entries)-1].seqno()
	}
	return c.first() + len(c.entries) - 1
}

// isKept reports whether an entry writes a table of the service itself. No payment of these tests names one.
func (e entry) isKept() bool {
	return bytes.Contains(e.tables(), []byte("public:ccf.")) || bytes.Contains(e.tables(), []byte("public:synod."))
}

// prune removes the application's entries up to one from a whole file.
func (c *chunk) prune(upTo int) {
	first, last := c.first(), c.last()
	if upTo < first {
		return
	}
	c.start, c.prunedTo, c.view = first, min(upTo, last), c.entries[0][viewAt:publicSizeAt]
	c.name = fmt.Sprintf("ledger_%d-%d.pruned_%d", first, last, c.prunedTo)
	c.entries = slices.DeleteFunc(c.entries, func(e entry) bool { return e.seqno() <= upTo && !e.isKept() })
}

const prunedMagic = "SYNODPR1"

// prunedBytes returns a pruned file. It ends with the offset and the number of each entry, and their count.
func (c *chunk) prunedBytes() []byte {
	data := append([]byte(prunedMagic), c.view...)
	var table []byte
	for _, e := range c.entries {
		table = slices.Concat(table, bytesOf(len(data), 4), bytesOf(e.seqno()-c.start, 4))
		data = append(data, e...)
	}
	return slices.Concat(data, table, bytesOf(len(c.entries), 4))
}

// entriesIn returns the bytes of a file's entries, and notes what a pruned file says besides.
func (c *chunk) entriesIn(data []byte) []byte {
	if !bytes.HasPrefix(data, []byte(prunedMagic)) {
		return data[8:cmp.Or(number(data[:8]), len(data))]
	}
	_, _ = fmt.Sscanf(c.name, "ledger_%d-%d.pruned_%d", &c.start, new(int), &c.prunedTo) // a renamed file lacks the last
	c.view = data[8:12]
	return data[12 : len(data)-4-8*number(data[len(data)-4:])]
}

// commit and open give the file the name that a node would give it.
func (c *chunk) commit() { c.name = fmt.Sprintf("ledger_%d-%d.committed", c.first(), c.last()) }
func (c *chunk) open()   { c.name = fmt.Sprintf("ledger_%d", c.first()) }

// ledger is a list of files, in order.
type ledger []*chunk

func parseLedger(all files) (l ledger) {
	for name, data := range all {
		if !strings.HasPrefix(name, "ledger_") {
			continue
		}
		c := &chunk{name: name}
		rest := c.entriesIn(data)
		for len(rest) > 0 {
			size := headerSize + number(rest[sizeAt:headerSize])
			c.entries = append(c.entries, slices.Clone(rest[:size]))
			rest = rest[size:]
		}
		l = append(l, c)
	}
	slices.SortFunc(l, func(a, b *chunk) int { return a.first() - b.first() })
	return l
}

func (l ledger) files() files {
	all := files{}
	for _, c := range l {
		if c.prunedTo != 0 {
			all[c.name] = c.prunedBytes()
			continue
		}
		data := make([]byte, 8)
		var offsets []byte
		for _, e := range c.entries {
			offsets = append(offsets, bytesOf(len(data), 4)...)
			data = append(data, e...)
		}
		if strings.Contains(c.name, "-") { // a complete file ends with the offsets of its entries
			copy(data, bytesOf(len(data), 8))
			data = append(data, offsets...)
		}
		all[c.name] = data
	}
	return all
}

func (l ledger) entries() (all []entry) {
	for _, c := range l {
		all = append(all, c.entries...)
	}
	return all
}

var (
	rootInSignature = regexp.MustCompile(`"root":"([0-9a-f]{64})"`)
	nodeInSignature = regexp.MustCompile(`"node":"([0-9a-f]{64})"`)
)

// addFacts records what a true ledger says.
func (l ledger) addFacts(f facts) {
	ballots := 0
	for _, e := range l.entries() {
		f.add(e.seqno(), "entries", e.seqno())
		f.add(e.seqno(), "transaction", e.id())
		f.add(e.seqno(), "write set", e.id(), digest(e))
		f.add(e.seqno(), "claims", e.id(), hex.EncodeToString(e[claimsAt:claimsAt+sha256.Size]))
		if e.isSignature() {
			root := string(rootInSignature.FindSubmatch(e)[1])
			f.add(e.seqno(), "signature", e.id())
			f.add(e.seqno(), "root", root)
			f.add(0, "node", string(nodeInSignature.FindSubmatch(e)[1]))
			f.add(e.seqno(), "root", root, "of", e.id())
		}
		if e.tableAt("public:ccf.gov.cose_history") >= 0 && e.has("export function vote") {
			ballots++
			f.add(e.seqno(), "ballots", ballots)
		}
	}
}

// signedIn returns the last signature of a true ledger that a copy has, with all entries before it.
func (l ledger) signedIn(copied ledger) int { return l.signedFrom(1, copied) }

// signedFrom is signedIn for a verifier that shows nothing before the entry first.
func (l ledger) signedFrom(first int, copied ledger) (seqno int) {
	present := map[string]bool{}
	for _, e := range copied.entries() {
		present[string(e)] = true
	}
	prunedTo := 0
	for _, c := range copied {
		prunedTo = max(prunedTo, c.prunedTo)
	}
	for _, e := range l.entries()[first-1:] {
		mayBeGone := e.seqno() <= prunedTo && !e.isKept()
		if !present[string(e)] && !mayBeGone {
			break
		}
		if e.isSignature() {
			seqno = e.seqno()
		}
	}
	return seqno
}
