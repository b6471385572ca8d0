package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/member/candidate"
	"synod/internal/trust"
	"synod/internal/trust/succession"
)

// Identify returns the present identity of the service, if its key and its history satisfy the policy and the
// pin. It checks no evidence and no dates, and prints the warnings about the policy.
func (n *Conn) Identify(ctx context.Context) (trusted.Identity, error) {
	service, err := n.identifyRenewed(ctx)
	if err != nil {
		return trusted.Identity{}, err
	}
	for _, warning := range service.Warnings {
		n.warnings().WarnContext(ctx, warning) //nolint:sloglint // the text is for the terminal
	}
	return trusted.Parse([]byte(service.ServiceCertificate))
}

func (n *Conn) identify(ctx context.Context) (*trust.Trusted, error) {
	pin, policy, err := n.Read()
	if err != nil {
		return nil, err
	}
	_, err = n.Pins() // an empty file must not count as no pin
	if err != nil {
		return nil, err
	}
	ctx, cancel := ctxtime.WithTimeout(ctx, n.Timeout)
	defer cancel()
	node, err := DialUnknown(ctx, cmp.Or(n.URL, DefaultURL))
	if err != nil {
		return nil, err
	}
	defer node.Close()
	in := trust.Input{Time: time.Now(), Policy: policy, Pinned: string(pin), Responses: map[string]trust.Response{}}
	for range trust.RoundsMax {
		out := trust.Identify(in)
		switch {
		case out.Error != nil:
			n.refusedIdentity = true
			return nil, n.refusal(out.Error)
		case out.Trusted == nil:
		case identity.SameKey(out.Trusted.ServiceCertificate, string(node.ServiceCertificate())):
			n.env.keepSuccessions(in.Responses[succession.Path].Body)
			return out.Trusted, nil
		default: // the node has passed on another service's responses
			return nil, Unverified(client.ErrNotOfService)
		}
		for _, path := range out.Need {
			resp, err := node.Do(ctx, client.Request{Path: path})
			if resp == nil {
				return nil, err
			}
			in.Responses[path] = trust.Response{Status: resp.Status, Body: resp.Body}
		}
	}
	return nil, Unverified(fmt.Errorf("the node has not proven its service in %d rounds of requests", trust.RoundsMax))
}

// refusal gives a verdict its exit code, and the advice that concerns flags.
func (n *Conn) refusal(e *trust.Error) error {
	switch {
	case e.Stage == trust.StagePolicy:
		return e
	case e.Reason == trust.ReasonChanged && IsTrustFile(n.policy):
		return hint.Add(Unverified(fmt.Errorf("%s is not the certificate of the service at %s, and a pinned certificate follows no recovery", n.ServiceCert, n.URL)), dropPinHint)
	case e.Reason == trust.ReasonNotOpen:
		return hint.Add(Unverified(e), "each member runs synod recovery approve. For single steps, members pass the recovering service's certificate with --service-cert. "+
			"They fetch it with synod identity get, without --policy and with SYNOD_POLICY unset")
	}
	return Unverified(e)
}

// DialUnknown returns a client for whichever service responds at an address. It has no credentials.
func DialUnknown(ctx context.Context, address string) (*client.Client, error) {
	cl, err := candidate.Reach(ctx, address)
	if errors.Is(err, client.ErrNotOfService) {
		return nil, Unverified(err)
	}
	return cl, err
}

// connKey is the key of a command's Conn in its context.
type connKey struct{}

// ServiceCertificate returns the certificate of the service that a running command with a Conn trusts, or nil if
// the user has named none. It asks the node only if there is a policy.
func ServiceCertificate(cmd *cobra.Command) ([]byte, error) {
	n, ok := cmd.Context().Value(connKey{}).(*Conn)
	if !ok {
		return nil, client.ErrNoServiceCertificate
	}
	if n.Policy == "" {
		pins, err := n.Pins()
		if len(pins) == 0 {
			return nil, err
		}
		return pins[0].PEM(), nil
	}
	cl, err := n.dial(cmd.Context(), nil)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	return cl.ServiceCertificate(), nil
}
