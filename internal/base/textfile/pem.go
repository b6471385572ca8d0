package textfile

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"regexp"
	"strings"
)

var errDamaged = errors.New("damaged PEM block: the text between its BEGIN and END lines is not valid Base64")

// border is where a PEM block begins or ends, with the space and the marks around it. The
// line after it is next, since a block's headers follow at once.
var border = regexp.MustCompile(`[ \t\x{00A0}\x{FEFF}]*(-----(?:BEGIN|END) [^\n-]*-----)[ \t\x{00A0}\x{FEFF}]*\n?`)

// PEM returns the PEM blocks of a text in their standard form, without the text around
// them, such as the output of openssl -text. It accepts blocks that other readers refuse or
// skip: indented blocks, files joined without a line end or with a byte-order mark between
// them, and the line ends of any system. A text without a block is returned unchanged, so
// that the caller can report the missing block. The text can be in any encoding that Decode
// supports. A key or certificate in DER, or in base64 without the lines around it, becomes a block.
func PEM(b []byte) ([]byte, error) {
	if blocks, err := fromDER(b); blocks != nil || err != nil {
		return blocks, err
	}
	if len(b) > 2 && b[0] == 0x30 && b[1] >= 0x80 {
		return nil, errDER
	}
	text, err := Decode(b)
	if rest := bytes.TrimRight(b, "\x00"); err != nil && bytes.Contains(rest, []byte("-----BEGIN ")) && bytes.IndexByte(rest, 0) < 0 {
		text, err = bytes.ToValidUTF8(rest, []byte("?")), nil // openssl writes names beside the blocks in Latin-1
	}
	if err != nil {
		return nil, err
	}
	text = unescape(text)
	lines := bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	lines = border.ReplaceAll(lines, []byte("\n$1\n"))
	var out []byte
	found := 0
	for block, rest := pem.Decode(lines); block != nil; block, rest = pem.Decode(rest) {
		if whole := pem.EncodeToMemory(block); whole != nil {
			found++
			out = append(out, whole...)
		}
	}
	if found < bytes.Count(lines, []byte("\n-----BEGIN ")) {
		return nil, errDamaged
	}
	if found > 0 {
		return out, nil
	}
	if der, err := base64.StdEncoding.DecodeString(string(bytes.Join(bytes.Fields(text), nil))); err == nil {
		if blocks, err := fromDER(der); blocks != nil || err != nil {
			if format, ok := errors.AsType[*FormatError](err); ok { // as Azure Key Vault gives it out
				err = &FormatError{format.Cause + ", and in base64", "base64 -d < FILE > decoded.bin && " + strings.ReplaceAll(format.Command, "FILE", "decoded.bin")}
			}
			return blocks, err
		}
	}
	return text, nil
}

// Certificate reads a certificate in any form that PEM accepts. It must be the first block.
func Certificate(b []byte) (*x509.Certificate, error) {
	blocks, err := PEM(b)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(blocks)
	if block == nil || block.Type != "CERTIFICATE" {
		return nil, errors.New("not a PEM certificate")
	}
	return x509.ParseCertificate(block.Bytes)
}

// HasKey reports whether b is a file of certificates or keys, in any form that PEM reads or names. A
// damaged one counts too. JSON that only quotes a certificate, such as a receipt, does not.
func HasKey(b []byte) bool {
	blocks, err := PEM(b)
	if errors.Is(err, errDamaged) {
		return !bytes.HasPrefix(bytes.TrimSpace(b), []byte("{"))
	}
	_, otherFormat := errors.AsType[*FormatError](err)
	return otherFormat || errors.Is(err, errDER) || bytes.HasPrefix(blocks, []byte("-----BEGIN "))
}

// fromDER returns keys and certificates in DER as PEM, or nil if b has anything else.
func fromDER(b []byte) (blocks []byte, err error) {
	if err := container(b); err != nil {
		return nil, err
	}
	for len(b) > 0 {
		kind, size := BlockType(b)
		switch kind {
		case "":
			return nil, nil
		case "ENCRYPTED PRIVATE KEY":
			return nil, &FormatError{"the key is encrypted with a passphrase, and in DER", "openssl pkcs8 -inform der -in FILE -out key.pem"}
		}
		blocks, b = append(blocks, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b[:size]})...), b[size:]
	}
	return blocks, nil
}

// unescape returns a text that was copied out of JSON, as nodes send certificates, with
// the line ends that are spelled \n there. It takes one copied text and no whole JSON, in
// which a block may be anybody's.
func unescape(text []byte) []byte {
	copied := bytes.Trim(text, "\" \t\r\n,")
	if !bytes.HasPrefix(copied, []byte("-----BEGIN ")) || !bytes.Contains(copied, []byte(`-----\n`)) && !bytes.Contains(copied, []byte(`-----\r\n`)) {
		return text
	}
	return bytes.ReplaceAll(bytes.ReplaceAll(copied, []byte(`\r`), nil), []byte(`\n`), []byte("\n"))
}
