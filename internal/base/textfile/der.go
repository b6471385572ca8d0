package textfile

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"synod/internal/base/hint"
)

// FormatError is the error for a key or a certificate in a format that has to be converted.
type FormatError struct {
	Cause   string
	Command string // converts the file, which it calls FILE
}

// Error returns the cause and the command.
func (e *FormatError) Error() string { return e.Cause + "; convert it with: " + e.Command }

// Named puts the name of a file before an error about its content, and into the command of a
// *FormatError. It returns nil for nil.
func Named(name string, err error) error {
	if err == nil {
		return nil
	}
	if format, ok := errors.AsType[*FormatError](err); ok {
		err = &FormatError{format.Cause, strings.ReplaceAll(format.Command, "FILE", hint.Quote(name))}
	}
	return fmt.Errorf("%s: %w", name, err)
}

// Files in ASN.1 that are not keys or certificates.
var (
	errPKCS12 = &FormatError{"the file is PKCS #12 (.pfx, .p12), not PEM", "openssl pkcs12 -in FILE -nodes -out key-and-cert.pem"}
	errPKCS7  = &FormatError{"the file is PKCS #7 (.p7b) in DER, not PEM", "openssl pkcs7 -inform der -in FILE -print_certs -out cert.pem"}
	errDER    = errors.New("the file is DER, but not a whole certificate or key: check it with openssl asn1parse -inform der")
)

// fromDER returns keys and certificates in DER as PEM. If b is no ASN.1, it returns nil.
func fromDER(b []byte) ([]byte, error) {
	var blocks []byte
	rest := b
	for kind, size := BlockType(rest); kind != ""; kind, size = BlockType(rest) {
		blocks = append(blocks, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: rest[:size]})...)
		rest = rest[size:]
	}
	start := b[:min(len(b), 20)]
	switch {
	case len(rest) == 0:
		return blocks, nil
	case len(b) < 3 || b[0] != 0x30 || b[1] < 0x80:
		return nil, nil
	case bytes.Contains(start, []byte("\x02\x01\x03\x30")): // its version
		return nil, errPKCS12
	case bytes.Contains(start, []byte("\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02")): // the identifier of signed data
		return nil, errPKCS7
	}
	return nil, errDER
}

// BlockType returns the type of PEM block for the key or certificate in DER that b begins with,
// and its length. For anything else it returns "".
//
// It knows keys by their structure. crypto/x509 parses neither encrypted keys nor curves such as
// secp256k1, so package leak would let these private keys into a ledger.
func BlockType(b []byte) (kind string, size int) {
	var whole asn1.RawValue
	if len(b) == 0 || b[0] != 0x30 {
		return "", 0
	}
	if _, err := asn1.Unmarshal(b, &whole); err != nil {
		return "", 0
	}
	// The tags of the elements: 02 integer, 03 bits, 04 bytes, 30 sequence, a0 and a1 optional parts.
	var tags []byte
	var parts [][]byte
	for rest := whole.Bytes; len(rest) > 0; {
		var part asn1.RawValue
		var err error
		if rest, err = asn1.Unmarshal(rest, &part); err != nil || len(parts) > 10 {
			return "", 0
		}
		tags, parts = append(tags, part.FullBytes[0]), append(parts, part.Bytes)
	}
	begins := func(prefix string) bool { return bytes.HasPrefix(tags, []byte(prefix)) }
	algorithm := func(i int) bool { return len(parts[i]) > 2 && parts[i][0] == asn1.TagOID }
	version := begins("\x02") && len(parts[0]) == 1 && parts[0][0] <= 1
	const pkcs = "\x2a\x86\x48\x86\xf7\x0d\x01" // the arc of PKCS #5 and PKCS #12, which encrypt with passwords
	switch {
	case version && begins("\x02\x30\x04") && algorithm(1):
		kind = "PRIVATE KEY"
	case version && (begins("\x02\x04\xa0") || begins("\x02\x04\xa1")):
		kind = "EC PRIVATE KEY"
	case version && begins("\x02\x02\x02\x02\x02\x02") && len(parts[1]) >= 64:
		kind = "RSA PRIVATE KEY"
	case string(tags) == "\x30\x04" && algorithm(0) &&
		(bytes.HasPrefix(parts[0][2:], []byte(pkcs+"\x05")) || bytes.HasPrefix(parts[0][2:], []byte(pkcs+"\x0c"))):
		kind = "ENCRYPTED PRIVATE KEY"
	case string(tags) == "\x30\x03" && algorithm(0):
		kind = "PUBLIC KEY"
	case string(tags) == "\x02\x02" && len(parts[0]) >= 128:
		kind = "RSA PUBLIC KEY"
	case string(tags) == "\x30\x30\x03": // requests and revocation lists have these too
		if _, err := x509.ParseCertificate(whole.FullBytes); err == nil {
			kind = "CERTIFICATE"
		}
	}
	return kind, len(whole.FullBytes)
}
