package manifest

import (
	"strings"
	"testing"

	"synod/internal/ledgerapp/wire"
)

// The digests in this file were computed with Python's hashlib, from docs/reference/formats/export.md.
const (
	entriesDigest = "6d13c892f95351f14c61e97b7dcd49ccef99511b1e6d3684f964fb2811215bbf"
	example       = `{"manifest":{"query":{"collectionId":"audit","until":"2026-06-01T00:00:00Z"},"first":1,"last":"2.50","end":"2.60",` +
		`"closed":true,"entries":2,"digest":"` + entriesDigest + `","salt":"SALT"},"receipt":{},"transactionId":"2.61"}`
	withAllFields = `{"manifest":{"query":{"collectionId":"c","tag":"t","writer":"w","since":"s","until":"u","from":7},"first":9,"last":"2.50",` +
		`"end":"3.60","closed":false,"entries":2,"digest":"` + entriesDigest + `","previous":"p","salt":"SALT"}}`
)

func TestDigestsMatchTheSpecification(t *testing.T) {
	var d Digest
	d.Add(wire.Entry{TransactionID: "2.41", CollectionID: "audit", Contents: "café", Writer: "alice", Time: "2026-05-01T12:00:00Z", Tags: []string{"a", "b"}})
	d.Add(wire.Entry{TransactionID: "2.43", CollectionID: "audit"})
	if d.Sum() != entriesDigest {
		t.Errorf("got the digest %s, want %s", d.Sum(), entriesDigest)
	}
	for text, want := range map[string]string{
		example:       "e01c0fafbe172d60cf4a1f0b505f6bed9f2d331249f92439502de8190a395e20",
		withAllFields: "a2caa96f87104221a369b31749936b966a8a70178d9ed62d9b41b29a64667de5",
	} {
		l, err := ParseLine([]byte(text))
		if err != nil || l.Manifest.ID() != want {
			t.Errorf("%s: got %s, %v, want %s", text, l.Manifest.ID(), err, want)
		}
	}
}

func TestLineThatParsersCouldReadDifferentlyIsRefused(t *testing.T) {
	for _, c := range []struct{ from, to, fault string }{
		{`"entries":2`, `"entries":3,"entries":2`, "repeated"},
		{`"entries"`, `"Entries"`, "unknown field"},
		{`"until"`, `"all":true,"until"`, "unknown field"},
		{`"receipt"`, `"contents":"x","receipt"`, "unknown field"},
		{`"audit"`, "null", "cannot be null"},
		{`"audit"`, `"\ud800"`, "surrogate"},
		{`"first":1`, `"first":1.5`, "cannot be 1.5"},
		{`"2.61"}`, `"2.61"}{}`, "not one complete JSON value"},
		{"SALT", strings.Repeat("s", lineMax), "the maximum"},
	} {
		_, err := ParseLine([]byte(strings.Replace(example, c.from, c.to, 1)))
		if err == nil || !strings.Contains(err.Error(), c.fault) {
			t.Errorf("%.40s: got %v, want %q", c.to, err, c.fault)
		}
	}
}
