package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/contexts"
	"synod/internal/consortium/signing"
	"synod/internal/member/records"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

// renewal is a context's own copy of its trust file, which follows the changes that members have signed. The
// user's file is never written, because others may share it.
//
// The copy only decides which service a command connects to. Files are still verified with the user's file, and
// the trusted state is still read from that file's key on, because the copy knows nothing before its floor.
type renewal struct {
	file   string           // named after the user's file's content, so that a new content replaces the copy
	policy *evidence.Policy // the copy, or the user's file while there is none
}

// outdatedMark is in each warning that a new trust file would end.
const outdatedMark = "(synod trust write)"

func isOutdated(warning string) bool { return strings.Contains(warning, outdatedMark) }

func renewedDir(env *Env, name string) string {
	return filepath.Join(contexts.Open(env.State()).Dir(name), "renewed")
}

// ForgetRenewal takes a context back to the user's trust file.
func ForgetRenewal(env *Env, name string) error { return os.RemoveAll(renewedDir(env, name)) }

// RenewedPolicy is ReadPolicy, but returns the context's renewed copy if there is one.
func (n *Conn) RenewedPolicy() (*evidence.Policy, error) {
	if n.renewal != nil {
		return n.renewal.policy, nil
	}
	policy, err := n.ReadPolicy()
	if !IsTrustFile(policy) || !n.env.used.trust || n.Policy != n.env.used.service.Policy {
		return policy, err
	}
	used := &n.env.used
	file := filepath.Join(renewedDir(n.env, used.service.Name), sha256hex.Sum(n.policyText)+".json")
	renewed, text, err := readPolicy(n.env, file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, hint.Add(err, "to go back to your own trust file, run: "+forgetCommand(used.service))
	default:
		policy, n.policyText, used.renewed = renewed, text, true
	}
	n.renewal = &renewal{file: file, policy: policy}
	return policy, nil
}

func forgetCommand(c *contexts.Context) string {
	command := fmt.Sprintf("synod context update %s --policy %s", c.Name, hint.Quote(c.Policy))
	if c.ServiceCert != "" {
		command += " --service-cert " + hint.Quote(c.ServiceCert)
	}
	return command
}

// identifyRenewed is identify, and renews a context's outdated trust file. If that fails, the file's warning stays.
func (n *Conn) identifyRenewed(ctx context.Context) (*trust.Trusted, error) {
	_, err := n.RenewedPolicy()
	if err != nil {
		return nil, err
	}
	service, err := n.identify(ctx)
	if err != nil || n.renewal == nil || n.AllowExpired || !slices.ContainsFunc(service.Warnings, isOutdated) {
		return service, err
	}
	err = n.renew(ctx)
	// A new file would not help before more members have signed, which is on their to-do lists.
	waits := signing.ReasonOf(err) == signing.ReasonUnproven && len(n.env.used.service.Members) > 0
	if err == nil || waits {
		service.Warnings = slices.DeleteFunc(service.Warnings, isOutdated)
	}
	n.HandlesOldTrustFile = n.HandlesOldTrustFile || waits
	return service, nil
}

// renew takes no lock. The copy is replaced as a whole, and if a slower command's older one wins, it is renewed again.
func (n *Conn) renew(ctx context.Context) error {
	ctx, cancel := ctxtime.WithTimeout(ctx, DefaultTimeout)
	defer cancel()
	opts, err := n.ClientOptions()
	if err != nil {
		return err
	}
	// The command's own connection prints the warnings that are left.
	service, err := client.Connect(ctx, cmp.Or(n.URL, DefaultURL), append(opts, client.WithLogger(slog.New(slog.DiscardHandler)))...)
	if err != nil {
		return err
	}
	cl := service.Client()
	defer cl.Close()
	// A copy that was made from a fork would refuse the true service.
	_, err = n.env.State().Check(ctx, cl, n.policy)
	if err != nil {
		return err
	}
	next, err := records.TrustFile(ctx, cl, n.renewal.policy)
	if err != nil {
		return err
	}
	text, err := next.Policy.Encode()
	if err != nil {
		return err
	}
	err = contexts.SaveFile(n.renewal.file, text)
	if err != nil {
		return err
	}
	n.renewal.policy, n.policyText = next.Policy, text
	return nil
}
