package attestcmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// NewIdentity makes the command synod identity.
func NewIdentity(env *command.Env) *cobra.Command {
	return command.NewGroup("identity", "The identity of a service: its certificate",
		newIdentityGet(env), newIdentityVerify(env), newIdentityAudit(env), newIdentityRenew(env))
}

// jsonFingerprint explains a field that has kept its meaning of 0.1.0.
const jsonFingerprint = `In JSON, the fingerprint is "key_fingerprint". The older field "fingerprint" is
the SHA-256 of the certificate.`

const fingerprintUsage = "fingerprint that the service must have, in hex; its certificate's SHA-256 works too"

func newIdentityGet(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "get [--policy FILE] [--root] [--out FILE]",
		Short: "Fetch a service's certificate from one of its nodes",
		Long: `Fetches the service's certificate from a node and checks that it signed the
node's own certificate. This does not prove which service it is: an impostor can
respond at the address. Compare the fingerprint with one from another source,
such as a member, or pass it with --fingerprint. It is the SHA-256 of the
service's public key, and stays the same when the certificate is renewed.

With a trust file (--policy), no fingerprint is needed: the command writes the
certificate only if it verifies, also after a recovery that members have signed.
Use it for curl, and for SDKs that take no trust file. Without a fingerprint or a
trust file, --out replaces no certificate with another key.

--root checks the service in the same way, and then writes its lasting root, if
members have voted for one. With that file, curl also works after a recovery.

` + jsonFingerprint,
		Example: "  synod identity get --url https://127.0.0.1:8000 --out service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	f := c.Flags()
	address := f.String("url", cmp.Or(env.Getenv("SYNOD_URL"), command.DefaultURL), "address of a node (SYNOD_URL)")
	timeout := f.Duration("timeout", 30*time.Second, "time limit")
	out := f.String("out", "", "where to write the certificate (default standard output)")
	want := f.String("fingerprint", "", fingerprintUsage)
	wantsRoot := f.Bool("root", false, "fetch the service's lasting root instead of its certificate")
	trust := command.NewTrust(env, c, "")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		id, err := client.FetchIdentity(cmd.Context(), cmp.Or(*address, command.DefaultURL), *timeout)
		if err != nil {
			return err
		}
		shown, err := trusted.Parse(id.ServiceCertificate)
		if err != nil {
			return err
		}
		named := false
		if trust.Policy != "" {
			shown, named, err = verifiedIdentity(cmd.Context(), &command.Conn{Trust: *trust, URL: *address, Timeout: *timeout})
			if err != nil {
				return err
			}
		}
		cert, fingerprint := shown.Certificate(), shown.Fingerprint()
		var matched *string
		advice := "\nThe node's certificates are consistent, but it is not known whose they are: get the fingerprint from a member, and pass --fingerprint."
		if f.Changed("fingerprint") {
			wanted, _ := trusted.ParseFingerprint(*want) // a malformed one matches no key
			if _, ok := wanted.Match(cert); !ok {
				return command.Unverified(fmt.Errorf("wrong service at %s: its fingerprint is %s, want %s", *address, fingerprint, *want))
			}
			named = true
		}
		if named {
			matched, advice = &fingerprint, ""
		}
		saved, what := shown, ""
		if *wantsRoot {
			what = "the lasting root of the service with the "
			saved, err = fetchRoot(cmd.Context(), cmp.Or(*address, command.DefaultURL), shown, *timeout)
			if err != nil {
				return err
			}
		}
		if *out == "" && !p.WantsJSON() {
			fmt.Fprintf(env.Stderr, "%sfingerprint %s\n", what, fingerprint)
			_, err := p.Raw().Write(saved.PEM())
			return err
		}
		if !named {
			err = command.RefuseOtherService(env, *out, saved.Fingerprint())
		}
		if err != nil {
			return hint.Add(err, "to replace it, also pass --fingerprint with a value from a member, or a trust file with --policy. Otherwise name another file")
		}
		if *out != "" {
			if err := command.Save(env.Stderr, *out, saved.PEM()); err != nil {
				return err
			}
		}
		return p.Line(map[string]any{
			"fingerprint": sha256hex.Sum(cert.Raw), "key_fingerprint": fingerprint, "file": *out, "certificate": string(saved.PEM()),
			"service_status": id.ServiceStatus, "recovery_count": id.RecoveryCount, "trusted": matched,
		}, "wrote %s: %sfingerprint %s (%.30s)%s", *out, what, fingerprint, id.ServiceStatus, advice)
	}
	return c
}

// verifiedIdentity returns the service that the policy accepts, and whether the policy has named its key.
func verifiedIdentity(ctx context.Context, n *command.Conn) (id trusted.Identity, named bool, err error) {
	service, err := n.Connect(ctx)
	if err != nil {
		return id, false, err
	}
	defer service.Close()
	id, err = trusted.Parse(service.Client().ServiceCertificate())
	return id, service.Trusted() != "", err
}

// identityReport is the result of identity verify.
type identityReport struct {
	Fingerprint       string `json:"key_fingerprint"`
	CertificateDigest string `json:"fingerprint"`
	ServiceStatus     string `json:"service_status"`
	RecoveryCount     int    `json:"recovery_count"`
	*evidence.Result
}

func newIdentityVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify [URL] [--service-cert FILE] [--policy FILE]",
		Short: "Verify that a node belongs to the service, and which code it runs",
		Long: `Checks a running node step by step. First come its certificate, its key, and
the hardware's report about the code that has this key. Then comes all
code that has had the service's key, and the decisions of the members:
join policy, constitution and application.
--policy compares the values with a file that "synod attest policy" writes.
With a trust file, the key must be the file's or one that members have signed,
and the history must contain the transaction that the file records.
Anybody can run the same code, so the command fails unless --service-cert or the
policy names the service, or you pass --consistency-only.

The node returns fresh evidence: it contains a random nonce, or that of --nonce.

Virtual nodes prove nothing about their machine or code. They are refused,
unless --allow-virtual is set or the policy names virtual code.

A service on hardware is refused if the origin of its keys is unproven: a
virtual node, an earlier release, or code that the policy lacks has had them.
Only --allow-virtual accepts that.

Each step is "ok", "failed", "not compared" (nothing to compare with) or
"unproven" (no hardware proves it). Exit code 3: verification failed.

` + jsonFingerprint,
		Example: `  synod attest policy https://127.0.0.1:8000 --out policy.json
  synod identity verify https://127.0.0.1:8000 --policy policy.json
  synod identity verify --service-cert service_cert.pem --allow-virtual`,
		Args: command.Args(cobra.MaximumNArgs(1)),
	}
	p, n, e := command.NewPrinter(env, c), command.NewConn(env, c), newEvidenceFlags(env, c)
	command.AddConsistencyOnly(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		o, err := e.options(cmd)
		if err != nil {
			return err
		}
		policy, err := n.ReadPolicy()
		if err != nil {
			return err
		}
		switch {
		case len(a) > 0:
			n.URL = a[0]
		case !n.Given():
			return client.ErrNoServiceCertificate
		}
		if n.ServiceCert == "" && !policy.NamesService() {
			err = command.RefuseKeyless(cmd)
		}
		if err != nil {
			return err
		}
		o.NeedsOrigin = true
		o.Policy, err = followTrustFile(cmd.Context(), n)
		if err != nil {
			return err
		}
		known := evidence.Trusted{AllowExpired: n.AllowExpired}
		if known.Services, err = n.Pins(); err != nil {
			return err
		}
		responses, network, err := Fetch(cmd.Context(), n, o.Nonce)
		if err != nil {
			return err
		}
		rep := &identityReport{ServiceStatus: network.ServiceStatus, RecoveryCount: network.RecoveryCount, Result: evidence.Service(responses, known, o)}
		shown, err := identity.ParseCertPEM([]byte(network.ServiceCertificate))
		if err != nil {
			return err
		}
		rep.Fingerprint, rep.CertificateDigest = trusted.Fingerprint(shown), sha256hex.Sum(shown.Raw)
		return rep.print(p)
	}
	return c
}

func (rep *identityReport) print(p *command.Printer) error {
	if p.WantsJSON() {
		if err := p.JSON(rep); err != nil {
			return err
		}
		return refusal(rep.Result)
	}
	if rep.Trusted != nil {
		fmt.Fprintf(p.Out, "node %s belongs to the service %s (%s, %s)\n",
			command.ShortID(rep.NodeID), command.ShortID(rep.Fingerprint), rep.ServiceStatus, command.Counted(rep.RecoveryCount, "recovery"))
	}
	if rep.Accepted && rep.Trusted == nil {
		fmt.Fprintln(p.Out, "the responses are consistent, but it is not known whose they are")
	}
	printSteps(p, rep.Result)
	return refusal(rep.Result)
}

// followTrustFile returns the policy with the key that members have signed in the place of a trust file's own.
// It returns any other policy as it is.
func followTrustFile(ctx context.Context, n *command.Conn) (*evidence.Policy, error) {
	policy, err := n.ReadPolicy()
	if !command.IsTrustFile(policy) {
		return policy, err
	}
	service, err := n.Identify(ctx)
	if err != nil {
		return nil, err
	}
	var messages [][]byte
	if policy.FollowsFirmware() {
		messages, err = fetchStatements(ctx, n)
		if err != nil {
			return nil, fmt.Errorf("get the firmware that members have signed: %w", err)
		}
	}
	return policy.ForKey(service.Fingerprint(), messages), nil
}

// fetchStatements returns what members have signed. Their signatures count, and not the connection.
func fetchStatements(ctx context.Context, n *command.Conn) ([][]byte, error) {
	ctx, cancel := command.WithTimeout(ctx, n.Timeout)
	defer cancel()
	node, err := command.DialUnknown(ctx, cmp.Or(n.URL, command.DefaultURL))
	if err != nil {
		return nil, err
	}
	defer node.Close()
	response, err := node.Get(ctx, succession.Path, nil)
	if err != nil {
		return nil, err
	}
	return succession.ParseList(response.Body)
}
