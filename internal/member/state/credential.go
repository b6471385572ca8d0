package state

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"synod/client"
	"synod/internal/base/holders"
)

// Credential returns the options with which a client shows the certificate of a member or a keeper. It may ask for a
// passphrase, so Get calls it only when a node has withheld something.
type Credential func() ([]client.Option, error)

type credentialKey struct{}

// credentialTimeout is the time limit for a request with a Credential.
const credentialTimeout = 10 * time.Second

// WithCredential returns a context in which Get can show a credential.
func WithCredential(ctx context.Context, c Credential) context.Context {
	return context.WithValue(ctx, credentialKey{}, c)
}

// Get reads a path. If the node withholds the users of a ledger, Get asks again with the context's credential. If that
// fails, the first response counts, which says that it is incomplete.
func Get(ctx context.Context, cl *client.Client, path string) (*client.Response, error) {
	first, err := cl.Get(ctx, path, nil)
	credential, _ := ctx.Value(credentialKey{}).(Credential)
	if err != nil || credential == nil || !withholds(path, first.Body) {
		return first, err
	}
	second, err := getWith(ctx, cl, path, credential)
	if err != nil {
		return first, nil //nolint:nilerr // for example, the key is not on this machine
	}
	return second, nil
}

func withholds(path string, body []byte) bool {
	var answer struct {
		Holders holders.List `json:"holders"`
	}
	return strings.HasSuffix(path, "rows="+holders.Group) && json.Unmarshal(body, &answer) == nil && answer.Holders.Withheld
}

func getWith(ctx context.Context, cl *client.Client, path string, credential Credential) (*client.Response, error) {
	options, err := credential()
	if err != nil {
		return nil, err
	}
	own, err := client.Dial(cl.URL(), append(options, client.WithServiceCertificate(cl.ServiceCertificate()), client.WithExpiredCertificates())...)
	if err != nil {
		return nil, err
	}
	defer own.Close()
	// Typing a passphrase may have used up the caller's time.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), credentialTimeout)
	defer cancel()
	return own.Get(ctx, path, nil)
}
