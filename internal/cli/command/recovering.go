package command

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/member/candidate"
)

// explainTimeout bounds the requests that only improve a hint.
const explainTimeout = 3 * time.Second

// ExplainRecovery gives the error of a command another hint if a recovery has caused it. To a user with the old
// certificate, a recovery looks like an impostor. The node's word changes only the hint, never the result.
func ExplainRecovery(cmd *cobra.Command, err error) error {
	if cmd == nil || cmd.Context() == nil {
		return err
	}
	n, ok := cmd.Context().Value(connKey{}).(*Conn)
	if !ok || !n.Given() {
		return err
	}
	wrongKey := errors.As(err, new(*tls.CertificateVerificationError))
	refused, isRefusal := errors.AsType[*synod.Error](err)
	closed := isRefusal && (refused.Code == synod.CodeFrontendNotOpen || refused.Status == http.StatusServiceUnavailable)
	if !wrongKey && !closed && !n.refusedIdentity {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), explainTimeout)
	defer cancel()
	advice := n.recoveryAdvice(ctx, wrongKey)
	if advice == "" {
		return err
	}
	if request, ok := errors.AsType[*url.Error](err); ok && wrongKey {
		cause := "the service at " + cmp.Or(n.URL, DefaultURL) + " has another key than the one that you trust"
		err = &reworded{err, strings.Replace(err.Error(), request.Error(), cause, 1)}
	}
	return hint.Add(err, advice)
}

// reworded has another text than its cause, and the same exit code.
type reworded struct {
	cause error
	text  string
}

func (e *reworded) Error() string { return e.text }
func (e *reworded) Unwrap() error { return e.cause }

// recoveryAdvice returns "" unless the node says that a recovery waits for members, or has replaced the pinned key.
func (n *Conn) recoveryAdvice(ctx context.Context, wrongKey bool) string {
	address := cmp.Or(n.URL, DefaultURL)
	cl, err := candidate.Reach(ctx, address)
	if err != nil {
		return ""
	}
	defer cl.Close()
	r, err := cl.Recovery(ctx)
	if err != nil {
		return ""
	}
	step := "synod recovery approve --as MEMBER --url " + hint.Quote(address)
	if n.ServiceCert != "" {
		// Without the flag, the approval leaves the old certificate in the file, and the user's command fails again.
		step += " --service-cert " + hint.Quote(n.ServiceCert)
	}
	if n.env.used.trust {
		step = "synod recovery approve --as MEMBER --context " + n.env.Context().Name
	}
	waiting, _ := candidate.WaitsFor(ctx, cl, r)
	switch {
	case waiting != nil:
		state := "the node says that the service is being recovered with a new key"
		if !n.ShowsWaiting {
			state += ", and is " + waiting.String()
		}
		return state + ". Unless its keeper acts for it, each member runs: " + step
	case wrongKey && n.pinsPrevious(ctx, cl):
		return "the node says that a recovery has replaced the key in " + n.ServiceCert + ". Ask a member for a trust file or the new certificate. " +
			"Members check the recovery and get that certificate with: " + step
	}
	return ""
}

func (n *Conn) pinsPrevious(ctx context.Context, cl *client.Client) bool {
	pins, err := n.Pins()
	if err != nil {
		return false
	}
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil || pins.HasKey(key) {
		return false // a sealed resume keeps the key, so the certificate was refused for another reason
	}
	lost, err := candidate.Previous(ctx, cl)
	return err == nil && pins.HasKey(lost.Fingerprint())
}
