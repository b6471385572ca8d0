package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/succession"
	"synod/internal/verify/ledgercheck"
	"synod/receipt"
)

// NewOfflineTrust is NewTrust with AddSuccessions.
func NewOfflineTrust(env *Env, c *cobra.Command, certUsage string) *Trust {
	t := NewTrust(env, c, certUsage)
	t.AddSuccessions()
	return t
}

// AddSuccessions adds --successions to a command that verifies files.
func (t *Trust) AddSuccessions() {
	t.command.Flags().StringVar(&t.successions, "successions", "",
		"with a trust file from before a recovery: https address of a node, or file with its response to /gov/service/successions")
}

// TrustFile returns the trust file with the user's successions and pins, or nil if there is no trust file.
func (t *Trust) TrustFile(ctx context.Context) (*ledgercheck.TrustFile, error) {
	policy, err := t.ReadPolicy()
	switch {
	case err != nil:
		return nil, err
	case IsTrustFile(policy):
	case t.successions != "":
		return nil, Usagef(t.command, "--successions needs a trust file: pass it with --policy")
	case policy != nil && (t.ServiceCert == "" || t.command.Flags().Changed("policy")):
		return nil, hint.Add(fmt.Errorf("%s is a policy file without members, so it cannot verify files", t.Policy),
			"ask a member for a trust file (synod trust write), or pass only --service-cert")
	default:
		return nil, nil
	}
	file := &ledgercheck.TrustFile{Consortium: policy.Consortium}
	file.Pins, err = t.Pins()
	if err != nil || t.successions == "" {
		return file, err
	}
	file.Successions, err = t.readSuccessions(ctx)
	if err != nil {
		return nil, fmt.Errorf("--successions %s: %w", t.successions, err)
	}
	return file, nil
}

func (t *Trust) readSuccessions(ctx context.Context) ([][]byte, error) {
	if !strings.Contains(t.successions, "://") {
		list, err := ReadInput(t.env, t.successions)
		if err != nil {
			return nil, err
		}
		return succession.ParseList(list)
	}
	// Members have signed each message, so it does not matter whose node this is.
	node, err := DialUnknown(ctx, t.successions)
	if err != nil {
		return nil, err
	}
	defer node.Close()
	return fetchSuccessions(ctx, node)
}

func fetchSuccessions(ctx context.Context, node *client.Client) ([][]byte, error) {
	resp, err := node.Do(ctx, client.Request{Path: succession.Path})
	if err != nil {
		return nil, err
	}
	return succession.ParseList(resp.Body)
}

// Keys returns the keys that verify receipts and roots. The list is never empty.
func (t *Trust) Keys(ctx context.Context) (trusted.List, error) {
	if !t.Given() {
		return nil, client.ErrNoServiceCertificate
	}
	file, err := t.TrustFile(ctx)
	if err != nil {
		return nil, err
	}
	if file == nil {
		return t.Pins()
	}
	service, err := file.Service()
	if err != nil {
		return nil, Unverified(err)
	}
	return trusted.List{service}, nil
}

// KeysHint returns the advice for an error of a verification with Keys. usual is that for a certificate.
func (t *Trust) KeysHint(err error, usual string) string {
	switch {
	case !IsTrustFile(t.policy) || !errors.Is(err, receipt.ErrWrongService):
		return usual
	case t.ServiceCert != "":
		return dropPinHint
	case t.successions == "":
		return "check that the trust file is of this service. If the service was recovered after the file was written, pass the address of a node with --successions"
	}
	return "check that the trust file is of this service, and that members have signed each recovery (synod trust sign). " +
		"If the service has kept the transaction, synod receipt get fetches a new receipt"
}

// LedgerChecker returns the check of ledger files. If the user has named no file, see RefuseKeyless.
func (t *Trust) LedgerChecker(ctx context.Context) (ledgercheck.Checker, error) {
	file, err := t.TrustFile(ctx)
	switch {
	case err != nil:
		return nil, err
	case file != nil:
		return file.Verify, nil
	case t.ServiceCert == "":
		return ledgercheck.Inspect, RefuseKeyless(t.command)
	}
	pins, err := t.Pins()
	return ledgercheck.Trusting(pins), err
}

// LedgerCheckerAt is LedgerChecker for a command that has dialed the service, which supplies the successions.
func (n *Conn) LedgerCheckerAt(ctx context.Context, service *client.Client) (ledgercheck.Checker, error) {
	keys, err := trusted.ParseList(service.ServiceCertificate())
	if err != nil || !IsTrustFile(n.policy) {
		return ledgercheck.Trusting(keys), err
	}
	file := ledgercheck.TrustFile{Consortium: n.policy.Consortium, Pins: keys}
	if n.policy.ExcludesService(keys[0].Fingerprint()) {
		file.Successions, err = fetchSuccessions(ctx, service)
	}
	return file.Verify, err
}
