package logfile

import (
	"bytes"
	"encoding/binary"
	"encoding/csv"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"synod/internal/lab/testkit"
)

// FuzzRecords wants the same records however a file arrives. An import of a growing file writes each record for
// good, so it must never see one that the whole file lacks.
func FuzzRecords(f *testing.F) {
	for _, s := range samples {
		f.Add(uint8(s.format), s.text, uint16(len(s.text)/2)) //nolint:gosec // small numbers
	}
	f.Add(uint8(CSV), asUTF16(binary.LittleEndian, "a;b\r\n\"1\r\n\";😀\r\n"), uint16(25))
	f.Add(uint8(Text), packed("one\n", "two\n"), uint16(40))
	f.Fuzz(func(t *testing.T, kind uint8, text string, written uint16) {
		format := Format(kind) % (JSONArray + 1)
		whole, err := read(strings.NewReader(text), format, true)
		slowly, slowErr := read(iotest.OneByteReader(strings.NewReader(text)), format, true)
		if !slices.Equal(slowly, whole) || (err == nil) != (slowErr == nil) {
			t.Errorf("byte by byte: got %q and %v, want %q and %v", slowly, slowErr, whole, err)
		}
		for _, record := range whole {
			value, good := goodText(record)
			if good && (!utf8.ValidString(value) || (format == CSV || format == JSONArray) && !json.Valid([]byte(value))) {
				t.Errorf("got the record %q", record)
			}
		}
		early, _ := read(strings.NewReader(text[:int(written)%(len(text)+1)]), format, false)
		for i, record := range early {
			value, good := goodText(record)
			if format == JSONLines { // the caller checks their JSON, and a whole value needs no line end
				good = good && json.Valid([]byte(value)) && i < len(early)-1
			}
			if good && format != JSONArray && (i >= len(whole) || whole[i] != record) {
				t.Errorf("while it is written: got %q, and then %q", early, whole)
			}
		}
	})
}

// goodText returns the text of a record from read, unless that is bad.
func goodText(record string) (string, bool) {
	return strings.CutPrefix(strings.TrimLeft(record, "0123456789"), "=")
}

// FuzzCSV wants each value back that encoding/csv has written.
func FuzzCSV(f *testing.F) {
	f.Add("plain", "with, comma")
	f.Add(`"quoted"`, "two\nlines; and\ttab")
	f.Add("CR LF\r\n", "CR\r")
	f.Fuzz(func(t *testing.T, a, b string) {
		if !utf8.ValidString(a) || !utf8.ValidString(b) || strings.ContainsAny(a+b, "\x00") {
			return
		}
		var file bytes.Buffer
		testkit.NoError(t, csv.NewWriter(&file).WriteAll([][]string{{"n", "a", "b"}, {"1", a, b}}))
		records, err := readWith(&file, Options{Format: CSV, Finished: true, Table: Table{HeaderLine: 1}})
		if err != nil || len(records) != 1 {
			t.Fatalf("got %q and %v, want one record", records, err)
		}
		text, _ := goodText(records[0])
		var row map[string]string
		err = json.Unmarshal([]byte(text), &row)
		if err != nil || row["a"] != a || row["b"] != b {
			t.Errorf("got %s, want %q and %q", records[0], a, b)
		}
	})
}
