package webhook

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"strings"

	"synod/internal/base/redact"
	"synod/internal/base/textfile"
)

const secretPrefix = "whsec_"

// Receiver is the address of a webhook. Without a secret, its messages are not signed.
type Receiver struct {
	redact.Struct

	URL    string `json:"url"`
	Secret string `json:"secret"`
}

// ReadFile reads the file of --webhook, and also returns its text. Other users could see a URL on a command line.
func ReadFile(file string) (r Receiver, text []byte, err error) {
	// The errors would quote the file's name or text, and either may be the URL.
	text, err = textfile.Read(file)
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		return r, nil, fmt.Errorf(`--webhook needs a file with "url" and "secret": %w`, cause.Err)
	}
	if err != nil {
		return r, nil, err
	}
	err = textfile.UnmarshalStrict(text, &r)
	if err != nil || r.URL == "" {
		return r, nil, fmt.Errorf(`%s: want JSON such as {"url": "https://hooks.example.com/synod", "secret": "whsec_…"}`, file)
	}
	return r, text, nil
}

// ParseURL checks the URL of a webhook.
func ParseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return nil, errors.New("invalid URL of the webhook: use an address such as https://hooks.example.com/synod, without a password")
	}
	return u, nil
}

// NewSecret returns a random secret.
func NewSecret() string {
	b := make([]byte, 32)
	_, _ = rand.Read(b) // never fails
	return secretPrefix + base64.StdEncoding.EncodeToString(b)
}

// Key returns the key of a secret's signatures.
func Key(secret string) ([]byte, error) {
	text, ok := strings.CutPrefix(secret, secretPrefix)
	key, err := base64.StdEncoding.DecodeString(text)
	if !ok || err != nil || len(key) < 24 || len(key) > 64 {
		return nil, errors.New("invalid secret of the webhook: use whsec_ and 24 to 64 random bytes in base64")
	}
	return key, nil
}
