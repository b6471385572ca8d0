package command

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/trust/evidence"
)

// ReadInput reads a file, or standard input for "-", as it is: it may be binary.
func ReadInput(env *Env, name string) ([]byte, error) {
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

// ReadText reads the text of a file, or of standard input for "-".
func ReadText(env *Env, name string) ([]byte, error) {
	b, err := ReadInput(env, name)
	if err != nil {
		return nil, err
	}
	text, err := textfile.Decode(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", InputName(name), err)
	}
	return text, nil
}

// InputName is what messages call an input.
func InputName(name string) string {
	if name == "-" {
		return "standard input"
	}
	return name
}

// CheckJSON refuses JSON from the command line that would be read as something else.
func CheckJSON(text []byte) error {
	if _, err := textfile.Decode(text); err != nil {
		return err
	}
	return textfile.Unique(text)
}

// WarnOfUnknownKeys names the keys of a JSON text for which v has no field.
func WarnOfUnknownKeys(warn io.Writer, name string, text []byte, v any) {
	unknown, _ := textfile.CheckKeys(text, v) // the caller has refused keys that appear twice
	for _, key := range unknown {
		_, _ = fmt.Fprintf(warn, "warning: %s: %s\n", name, key)
	}
}

// ReadPolicy reads the file of --policy. It returns nil if name is empty.
func ReadPolicy(env *Env, name string) (*evidence.Policy, error) {
	policy, _, err := readPolicy(env, name)
	return policy, err
}

func readPolicy(env *Env, name string) (*evidence.Policy, []byte, error) {
	if name == "" {
		return nil, nil, nil
	}
	content, err := ReadInput(env, name)
	if err != nil {
		return nil, nil, fmt.Errorf("read policy: %w", err)
	}
	policy, err := evidence.ParsePolicy(content)
	switch {
	case err == nil:
		return policy, content, nil
	case isKeyFile(content):
		return nil, nil, hint.Add(fmt.Errorf("%s is not a policy file: it has a certificate or a key", InputName(name)),
			"pass the service's certificate with --service-cert. Members write a trust file with synod trust write")
	}
	return nil, nil, fmt.Errorf("%s: %w", InputName(name), err)
}

// keyFileMax keeps the search for a key from taking seconds.
const keyFileMax = 1 << 20

// isKeyFile is false for a damaged trust file, although that has a certificate inside.
func isKeyFile(content []byte) bool {
	if len(content) > keyFileMax {
		return false
	}
	text, _ := textfile.Decode(content) // DER is no text
	return textfile.HasKey(content) && !bytes.Contains(text, []byte("{"))
}
