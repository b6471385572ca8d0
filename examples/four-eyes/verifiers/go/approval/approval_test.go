package approval_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"synod/examples/four-eyes/verifiers/go/approval"
)

// testCase is described in testdata/README.md.
type testCase struct {
	Name, File, Trust, System, Change, Encoding, Want string
	At                                                time.Time
	Edit                                              [2]string
	Pad                                               int
}

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../../testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func (c testCase) saved(text string) []byte {
	if c.Encoding == "" {
		return []byte(text)
	}
	text = "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
	if c.Encoding == "utf-8" {
		return []byte(text)
	}
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = binary.LittleEndian.AppendUint16(b, unit)
	}
	return b
}

func (c testCase) run(t *testing.T) error {
	text := read(t, c.File)
	if c.Edit[0] != "" {
		at := regexp.MustCompile(c.Edit[0]).FindStringIndex(text)
		if at == nil {
			t.Fatal("the edit finds nothing")
		}
		text = text[:at[0]] + c.Edit[1] + text[at[1]:]
	}
	var certs string
	for name := range strings.FieldsSeq(c.Trust) {
		certs += read(t, name)
	}
	service, err := approval.Trust(c.saved(certs))
	if err == nil {
		_, err = service.Verify(c.saved(text+strings.Repeat(" ", c.Pad)), c.System, c.Change, c.At)
	}
	return err
}

func outcome(err error) string {
	if refusal, ok := errors.AsType[*approval.Refusal](err); ok {
		return refusal.Reason
	}
	if err != nil {
		return "failed"
	}
	return "allowed"
}

func TestVerifierAgreesWithSharedCases(t *testing.T) {
	var all struct {
		Defaults testCase
		Cases    []json.RawMessage
	}
	if err := json.Unmarshal([]byte(read(t, "cases.json")), &all); err != nil || len(all.Cases) == 0 {
		t.Fatal("no cases: ", err)
	}
	for _, text := range all.Cases {
		c := all.Defaults
		if err := json.Unmarshal(text, &c); err != nil {
			t.Fatal(err)
		}
		t.Run(c.Name, func(t *testing.T) {
			if err := c.run(t); outcome(err) != c.Want {
				t.Errorf("got %v, want %s", err, c.Want)
			}
		})
	}
}

func TestOneOfManyUsesSucceeds(t *testing.T) {
	statement, directory := &approval.Statement{ID: strings.Repeat("a", 32)}, t.TempDir()
	outcomes := make(chan string)
	for range 8 {
		go func() { outcomes <- outcome(statement.Use(directory)) }()
	}
	count := map[string]int{}
	for range 8 {
		count[<-outcomes]++
	}
	if count["allowed"] != 1 || count["used"] != 7 {
		t.Errorf("got %v, want 1 allowed and 7 used", count)
	}
	if err := statement.Use(filepath.Join(directory, "mistyped")); outcome(err) != "failed" {
		t.Errorf("a missing directory: %v", err)
	}
}
