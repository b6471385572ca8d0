//go:build e2e

package verifiers

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// contract is a notarized file.
type contract struct {
	id      string
	file    []byte
	receipt []byte
}

// addEntry records what is true of an entry that the service's member has appended since a time.
func (s *service) addEntry(id, collection, contents string, since time.Time, tags ...any) {
	s.entries = append(s.entries, id)
	s.facts.add(seqnoOf(id), "contents", id, collection, contents)
	block, _ := pem.Decode(read(s.member() + "_cert.pem"))
	writer := strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(block.Bytes)), " ", ":")
	for at := since.Truncate(time.Second); !at.After(time.Now()); at = at.Add(time.Second) {
		s.facts.add(seqnoOf(id), "metadata", id, writer, at.UTC().Format(time.RFC3339), tags)
	}
}

// savedWith returns the receipt of an entry in another form.
func (w *world) savedWith(t *testing.T, s *service, id, flag string) []byte {
	file := filepath.Join(t.TempDir(), "receipt.json")
	w.synod(t, s.asMember("entry", "get", id, "--receipt", file, flag)...)
	return read(file)
}

func (w *world) notarize(t *testing.T, s *service) {
	file := []byte("contract of " + s.name)
	receipt := filepath.Join(s.dir, "contract.receipt.json")
	before := time.Now()
	made := w.synod(t, s.asMember("entry", "notarize", write(s.dir, "contract.txt", file), "--collection", "files", "--tag", "signed", "--receipt", receipt)...)
	id := textAt(made, "transactionId")
	s.addEntry(id, "files", `{"sha256":"`+digest(file)+`"}`, before, "signed")
	s.facts.add(seqnoOf(id), "notarized", id, digest(file))
	s.contract = contract{id, file, read(receipt)}
}

// pack has the exports with an entry of several lines.
type pack struct{ receipts, complete, lines []byte }

const packContents = "synod-pack v1 3\nopened\napproved\nclosed"

func (w *world) appendPack(t *testing.T, s *service) {
	before := time.Now()
	id := textAt(w.synod(t, s.asMember("entry", "append", packContents, "--collection", "packs")...), "transactionId")
	s.addEntry(id, "packs", packContents, before)
	export := func(flag string) []byte {
		file := filepath.Join(t.TempDir(), "export.jsonl")
		w.synod(t, s.asMember("entry", "export", file, "--collection", "packs", flag)...)
		return read(file)
	}
	s.pack = pack{export("--receipts"), w.exportCompletely(t, s, "packed.jsonl"), export("--lines")}
}

// exportCompletely writes or extends a file with all entries, and returns it.
func (w *world) exportCompletely(t *testing.T, s *service, name string) []byte {
	w.synod(t, s.asMember("entry", "export", filepath.Join(s.dir, name), "--complete")...)
	return read(s.dir, name)
}

// addCompleteFacts records for each transaction which entries the ledger has up to it.
func (s *service) addCompleteFacts() {
	for _, e := range s.ledger.entries() {
		var ids []string
		for _, id := range s.entries {
			if seqnoOf(id) <= e.seqno() {
				ids = append(ids, id)
			}
		}
		s.facts.add(e.seqno(), "complete", "{}", e.id(), ids)
	}
}
