package attestcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/ctxtime"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/evidence"
	"synod/internal/verify/audit"
)

func newIdentityAudit(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "audit [URL] [--fingerprint HEX] [--policy FILE] [--receipt FILE]",
		Short: "Show a service's identities, its code, and who voted for it",
		Long: `Needs only the address of a node, and no account. Shows the identities that the
service has had, the evidence of its nodes, its join policy, constitution and
application, the proposals and votes that introduced them, and who can read its
private data. It uses what the node serves to everyone, and says what is missing
or could not be verified.

The node reads its whole ledger for this: a long one needs a higher --timeout.
The service must match each of --fingerprint, --service-cert and the policy's
service_keys that you pass. Without any, the audit fails, unless you pass
--consistency-only. A trust file also accepts a later key that members have
signed.
Without --policy, virtual nodes are accepted. Exit code 3: a check failed.`,
		Example: `  synod identity audit https://127.0.0.1:8000 --service-cert service_cert.pem
  synod identity audit https://127.0.0.1:8000 --receipt receipt.json --record audit.json --consistency-only`,
		Args: command.Args(cobra.MaximumNArgs(1)),
	}
	p, n, f := command.NewPrinter(env, c), command.NewConn(env, c), c.Flags()
	fingerprint := f.String("fingerprint", "", fingerprintUsage)
	receipt := f.String("receipt", "", "receipt to verify, JSON or COSE, also from before a recovery")
	record := f.String("record", "", "write the node's responses to this file, for the verifier page")
	command.AddConsistencyOnly(c)
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		o := audit.Options{Live: true, AllowExpired: n.AllowExpired}
		o.Evidence.Roots = env.Roots
		if o.Evidence.Policy, err = n.ReadPolicy(); err != nil {
			return err
		}
		o.Services, err = n.Pins()
		replaced := *fingerprint != "" && !f.Changed("service-cert")
		if err != nil && !replaced {
			return err
		}
		if *fingerprint == "" && len(o.Services) == 0 && !o.Evidence.Policy.NamesService() {
			err = command.RefuseKeyless(cmd)
			if err != nil {
				return err
			}
		}
		if *receipt != "" {
			if o.Receipt, err = command.ReadInput(env, *receipt); err != nil {
				return fmt.Errorf("read receipt: %w", err)
			}
			o.Receipt = append([]byte{}, o.Receipt...) // an empty file is a bad receipt, not none
		}
		if len(a) > 0 {
			n.URL = a[0]
		}
		if command.IsTrustFile(o.Evidence.Policy) {
			o.Identified, err = n.Identify(cmd.Context())
			if err != nil {
				return err
			}
		}
		rec, err := Collect(cmd.Context(), env, n, *record)
		if err != nil {
			return err
		}
		if *fingerprint != "" {
			if o.Services, err = withFingerprint(env, cmd, o.Services, *fingerprint, rec); err != nil {
				return err
			}
		}
		rep, err := audit.Check(rec, o)
		if err != nil {
			return err
		}
		if p.WantsJSON() {
			err = p.JSON(rep)
		} else {
			printAudit(p, rep)
		}
		if err == nil && !rep.Accepted {
			err = command.Unverified(errors.New(strings.Join(rep.Problems, "\n")))
		}
		return err
	}
	return c
}

// withFingerprint returns what an audit with --fingerprint trusts. The service must match an explicit
// --service-cert too. SYNOD_SERVICE_CERT is only a default, which the flag replaces.
func withFingerprint(env *command.Env, cmd *cobra.Command, listed trusted.List, fingerprint string, rec *audit.Record) (trusted.List, error) {
	id, err := trusted.ParseFingerprint(fingerprint)
	if err != nil {
		return nil, command.Unverified(fmt.Errorf("--fingerprint: %w", err))
	}
	service, err := identity.ParseCertPEM([]byte(rec.Answers.ServiceCertificate))
	if err != nil {
		return nil, fmt.Errorf("the service's certificate: %w", err)
	}
	if _, ok := listed.Match(service); !ok && len(listed) > 0 {
		if cmd.Flags().Changed("service-cert") {
			return listed, nil // the audit refuses the service, and says why
		}
		command.Warn(env, "SYNOD_SERVICE_CERT names another service than this one; --fingerprint replaces it")
	}
	return trusted.List{id}, nil
}

// Collect asks the node of n, and writes the record to a file if one is named.
func Collect(ctx context.Context, env *command.Env, n *command.Conn, file string) (*audit.Record, error) {
	ctx, cancel := ctxtime.WithTimeout(ctx, n.Timeout)
	defer cancel()
	node, err := newUnverifiedClient(cmp.Or(n.URL, command.DefaultURL))
	if err != nil {
		return nil, err
	}
	defer node.http.CloseIdleConnections()
	rec, err := audit.Collect(ctx, node, node.base)
	if err != nil || file == "" {
		return rec, err
	}
	text, err := json.Marshal(rec)
	if err != nil {
		return nil, fmt.Errorf("record the responses: %w", err)
	}
	return rec, command.Save(env.Stderr, file, text)
}

// Open sends a GET request. See audit.Node.
func (n *unverifiedClient) Open(ctx context.Context, path string) (int, io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.base+path, http.NoBody)
	if err != nil {
		return 0, nil, err
	}
	resp, err := n.http.Do(req)
	if err != nil {
		return 0, nil, err
	}
	return resp.StatusCode, resp.Body, nil
}

// Certificate returns the pinned certificate. See audit.Node.
func (n *unverifiedClient) Certificate() []byte {
	return n.peer.Certificate().Raw
}

func printAudit(p *command.Printer, r *audit.Report) {
	w := p.Out
	compared := "not compared"
	if r.Compared {
		compared = "as expected"
	} else if r.Evidence.Steps[0].Result == evidence.Failed {
		compared = "refused"
	}
	fmt.Fprintf(w, "service at %s (%s)\nfingerprint %s (%s)\n\nIdentities, oldest first\n", r.Address, r.Status, r.Fingerprint, compared)
	for _, id := range r.Identities {
		fmt.Fprintf(w, "%s  %s\n", id.Fingerprint, describeIdentity(id, r.Compared))
	}
	fmt.Fprintln(w, "\nEvidence")
	printSteps(p, r.Evidence)
	fmt.Fprintln(w, "\nCode\nThis list and the proposals below are unsigned: they are the word of the node.")
	for _, c := range r.Code {
		fmt.Fprintf(w, "%-12s  %s\n", c.Kind, c.Value)
		if c.Detail != "" {
			fmt.Fprintf(w, "%-12s  %s\n", "", c.Detail)
		}
		fmt.Fprintf(w, "%-12s  %s\n", "", c.Origin)
	}
	for _, proposal := range r.Proposals {
		printProposal(w, proposal)
	}
	if r.ReceiptBy != "" {
		what := "transaction " + r.Receipt.TransactionID.String()
		if r.Receipt.TransactionID.IsZero() {
			what = "a root of the ledger"
		}
		verdict := "consistent"
		if r.Receipt.Trusted != nil {
			verdict = "verified"
		}
		fmt.Fprintf(w, "\nReceipt\n%s: %s, by identity %s\n", verdict, what, r.ReceiptBy)
	}
	fmt.Fprintf(w, "\n%s\n", r.WhoCanRead.Text())
	for _, note := range r.Notes {
		fmt.Fprintf(w, "note: %s\n", note)
	}
}

func describeIdentity(id audit.Identity, compared bool) string {
	switch {
	case id.Present && id.First.IsZero():
		return "present"
	case id.Present:
		return fmt.Sprintf("present, since %s", id.First)
	case id.Endorsed && !compared:
		return fmt.Sprintf("%s to %s, endorsed by the present key", id.First, id.Last)
	case id.Endorsed:
		return fmt.Sprintf("%s to %s, endorsement verified", id.First, id.Last)
	}
	return "not endorsed: reported by the service, and not verified"
}

func printProposal(w io.Writer, p audit.Proposal) {
	who := func(m audit.Member) string {
		if m.Name == "" {
			return command.ShortID(m.ID)
		}
		return fmt.Sprintf("%s %q", command.ShortID(m.ID), m.Name)
	}
	fmt.Fprintf(w, "\nProposal %s\n%-12s  %s\n%-12s  %s\n", p.ID, "actions", strings.Join(p.Actions, ", "), "proposed by", who(p.Proposer))
	fmt.Fprint(w, reason.Quote("  ", p.Reason.String()))
	if len(p.Votes) == 0 {
		fmt.Fprintln(w, "the constitution accepted it without votes")
	}
	for _, v := range p.Votes {
		fmt.Fprintf(w, "%-12s  %s (%s)\n%s", v.Side, who(v.Member), v.Basis, reason.Quote("  ", v.Comment))
	}
}
