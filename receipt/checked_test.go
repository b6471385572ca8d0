package receipt

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"synod"
)

// TestReceiptIsReadAsEditorsSaveIt reads a receipt as editors and PowerShell save it, with a
// service certificate that was saved likewise.
func TestReceiptIsReadAsEditorsSaveIt(t *testing.T) {
	body, cert := read(t, "receipt-2.26.before.json"), read(t, "service-1_cert.pem")
	utf16le := func(text []byte) []byte {
		b := []byte{0xFF, 0xFE}
		for _, u := range utf16.Encode([]rune(string(text))) {
			b = append(b, byte(u), byte(u>>8)) //nolint:gosec // a test's numbers are small
		}
		return b
	}
	crlf := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n")) }
	for name, save := range map[string]func([]byte) []byte{
		"mark":       func(b []byte) []byte { return append([]byte("\uFEFF"), b...) },
		"UTF-16":     utf16le,
		"CR LF":      func(b []byte) []byte { return crlf(append(b, '\n')) },
		"PowerShell": func(b []byte) []byte { return utf16le(crlf(append(b, '\n'))) },
	} {
		r, err := Parse(save(slices.Clone(body)))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		res, err := r.Verify(Options{ServiceCert: save(slices.Clone(cert))})
		if want := (synod.TxID{View: 2, SeqNo: 26}); err != nil || res.TxID != want {
			t.Errorf("%s: got %v, %v, want %v", name, res.TxID, err, want)
		}
	}
	_, err := Parse([]byte("{\n \"cert\": \"J\xf6rg\"}"))
	if !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), "line 2, column 12 (byte 13): 0xF6 is not UTF-8") {
		t.Errorf("a Windows code page: %v", err)
	}
}

// TestCheckedReportsOnlyChecksThatWereMade is told of what was checked, in the order in which it
// was, and of nothing else: a check that was not made is no success.
func TestCheckedReportsOnlyChecksThatWereMade(t *testing.T) {
	json, cert := read(t, "receipt-2.26.before.json"), read(t, "service-1_cert.pem")
	id, other := synod.TxID{View: 2, SeqNo: 26}, synod.TxID{View: 2, SeqNo: 27}
	good, err := Parse(json)
	if err != nil {
		t.Fatal(err)
	}
	without, unsigned, moved, cut := *good, *good, *good, *good
	without.Cert = ""
	unsigned.Signature = []byte("none")
	moved.NodeID = synod.NodeID(strings.Repeat("0", 64))
	cut.ServiceEndorsements = []string{"no PEM"}
	for _, test := range []struct {
		name string
		r    *Receipt
		o    Options
		want string
	}{
		{"good", good, Options{ServiceCert: cert}, "signature node service"},
		{"expected", good, Options{ServiceCert: cert, TxID: id}, "signature node service expected"},
		{"another expected", good, Options{ServiceCert: cert, TxID: other}, "signature node service !expected"},
		{"no service certificate", good, Options{ServiceCert: []byte("x")}, "!service"},
		{"no node certificate", &without, Options{ServiceCert: cert}, "!signature"},
		{"no signature", &unsigned, Options{ServiceCert: cert}, "!signature"},
		{"another node", &moved, Options{ServiceCert: cert}, "signature !node"},
		{"endorsements that cannot be read", &cut, Options{ServiceCert: cert}, "signature node !service"},
	} {
		checkTold(t, test.name, test.o, test.want, test.r.Verify)
	}
	c, err := ParseCOSE(read(t, "cose_receipt-2.40.before.cbor"))
	if err != nil {
		t.Fatal(err)
	}
	checkTold(t, "COSE", Options{ServiceCert: cert, TxID: synod.TxID{View: 2, SeqNo: 40}}, "service signature expected", c.Verify)
	checkTold(t, "COSE of another", Options{ServiceCert: cert, Claims: &[32]byte{1}}, "service signature !expected", c.Verify)
}

func checkTold(t *testing.T, name string, o Options, want string, verify func(Options) (Result, error)) {
	t.Helper()
	var told []string
	var last error
	o.Checked = func(c Check, err error) {
		s := string(c)
		if last = err; err != nil {
			s = "!" + s
		}
		told = append(told, s)
	}
	if _, err := verify(o); strings.Join(told, " ") != want || !errors.Is(err, last) {
		t.Errorf("%s: told %v, want %s; error %v", name, told, want, err)
	}
}
