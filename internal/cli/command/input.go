package cli

import (
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
)

// readInput reads a file, or standard input for "-", as it is: it may be binary.
func readInput(env *Env, name string) ([]byte, error) {
	if name == "-" {
		b, err := textfile.ReadAll(env.Stdin, textfile.SizeMax)
		if err != nil {
			return nil, fmt.Errorf("standard input: %w", err)
		}
		return b, nil
	}
	b, err := textfile.ReadBytes(name, textfile.SizeMax)
	if errors.Is(err, os.ErrNotExist) && strings.HasPrefix(name, "{") {
		return nil, hint.Add(err, "the argument is a file; use - for standard input")
	}
	return b, err
}

// readText reads the text of a file, or of standard input for "-".
func readText(env *Env, name string) ([]byte, error) {
	b, err := readInput(env, name)
	if err != nil {
		return nil, err
	}
	text, err := textfile.Decode(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inputName(name), err)
	}
	return text, nil
}

// inputName is what messages call an input.
func inputName(name string) string {
	if name == "-" {
		return "standard input"
	}
	return name
}

// jsonArgument reads a JSON value from an argument, or from the file that it
// names.
func jsonArgument(c *cobra.Command, what, text string) (json.RawMessage, error) {
	if json.Valid([]byte(text)) {
		if err := checkJSON([]byte(text)); err != nil {
			return nil, usagef(c, "%s: %w", what, err)
		}
		return json.RawMessage(text), nil
	}
	if begin := strings.TrimSpace(text); strings.HasPrefix(begin, "{") || strings.HasPrefix(begin, "[") {
		return nil, usagef(c, "%s: not JSON: %w", what, textfile.Unmarshal([]byte(text), new(json.RawMessage)))
	}
	b, err := textfile.Read(text)
	if err != nil {
		return nil, usagef(c, "%s: want JSON, or a file with JSON: %w", what, err)
	}
	if err := textfile.Unmarshal(b, new(json.RawMessage)); err != nil {
		return nil, usagef(c, "%s: %s: not JSON: %w", what, text, err)
	}
	if err := textfile.Unique(b); err != nil {
		return nil, usagef(c, "%s: %s: %w", what, text, err)
	}
	return json.RawMessage(b), nil
}

// checkJSON refuses JSON from the command line that would be read as something else.
func checkJSON(text []byte) error {
	if _, err := textfile.Decode(text); err != nil {
		return err
	}
	return textfile.Unique(text)
}

// warnOfUnknownKeys names the keys of a JSON text for which v has no field.
func warnOfUnknownKeys(warn io.Writer, name string, text []byte, v any) {
	unknown, _ := textfile.CheckKeys(text, v) // the caller has refused keys that appear twice
	for _, key := range unknown {
		_, _ = fmt.Fprintf(warn, "warning: %s: %s\n", name, key)
	}
}

// readWith reads a file with keys or certificates, and returns the part that is to be sent.
// Whatever else is in the file, such as a private key beside its certificate, stays here.
func readWith(file string, part func([]byte) (string, error)) (string, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return "", err
	}
	out, err := part(text)
	return out, textfile.Named(file, err)
}

// leafOf returns a certificate without its chain.
func leafOf(text []byte) (string, error) {
	cert, err := anykey.Leaf(text)
	if err != nil {
		return "", err
	}
	return identity.CertPEM(cert.Raw), nil
}

// memberLeafOf is leafOf for a member, whose key must be able to sign ballots.
func memberLeafOf(text []byte) (string, error) {
	cert, err := leafOf(text)
	if err != nil {
		return "", err
	}
	_, key, err := client.MemberOf([]byte(cert))
	if err == nil && curvesByName[key.Params().Name] == nil {
		err = fmt.Errorf("the key is on the curve %s: members need P-256, P-384 or P-521", key.Params().Name)
	}
	return cert, err
}

// encryptionKeyOf returns the public key for a member's recovery share.
func encryptionKeyOf(text []byte) (string, error) {
	public, err := anykey.Public(text)
	if err != nil {
		return "", err
	}
	key, _ := identity.ParsePublicKeyPEM(public) // nil for a kind that Go lacks
	if _, ok := key.(*rsa.PublicKey); !ok {
		return "", errors.New("the encryption key is not an RSA key; make one with: openssl genrsa -out key.pem 2048 && openssl pkey -in key.pem -pubout -out public.pem")
	}
	return string(public), nil
}

// certificatesOf returns all certificates of a text.
func certificatesOf(text []byte) (string, error) {
	var out []byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			out = append(out, pem.EncodeToMemory(block)...)
		}
	}
	if len(out) == 0 {
		return "", errors.New("no PEM block of type CERTIFICATE")
	}
	return string(out), nil
}
