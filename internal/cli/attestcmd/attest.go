package attestcmd

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/trust/evidence"
)

// NewAttest makes the command synod attest.
func NewAttest(env *command.Env) *cobra.Command {
	return command.NewGroup("attest", "Evidence of what nodes run: verify it, and write down what you accept",
		newAttestEndorsements(env), newAttestPolicy(env), newAttestVerify(env))
}

// evidenceFlags are the flags of the commands that verify evidence.
type evidenceFlags struct {
	env     *command.Env
	nonce   string
	virtual bool
}

func newEvidenceFlags(env *command.Env, c *cobra.Command) *evidenceFlags {
	e := &evidenceFlags{env: env}
	f := c.Flags()
	f.StringVar(&e.nonce, "nonce", "", "nonce that fresh evidence must contain, 8 to 64 bytes in hex")
	f.BoolVar(&e.virtual, "allow-virtual", false, "accept virtual evidence, which proves nothing")
	return e
}

func (e *evidenceFlags) options(cmd *cobra.Command) (o evidence.Options, err error) {
	o.Roots, o.AllowVirtual = e.env.Roots, e.virtual
	if e.nonce != "" {
		o.Nonce, err = hex.DecodeString(e.nonce)
		if err != nil || len(o.Nonce) < attest.NonceMin || len(o.Nonce) > attest.NonceMax {
			return o, command.Usagef(cmd, "--nonce: want %d to %d bytes in hex", attest.NonceMin, attest.NonceMax)
		}
	}
	return o, nil
}

func newAttestVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify REPORT [--endorsements FILE]... [--uvm FILE] [--policy FILE]",
		Short: "Verify recorded evidence offline",
		Long: `Verifies evidence of AMD SEV-SNP, Intel TDX or an Azure confidential virtual
machine, without network access. REPORT ("-" for standard input) is a report or
quote in binary, base64 or hex, or JSON with some: the responses of
/node/attestations/self, /node/attestations and /node/quotes, and attestations
of Azure's containers.

--endorsements has what the maker says about the machine: the chip's
certificates (PEM or DER; of an Azure container: host-amd-cert-base64),
revocation lists, and for Intel TDX the responses of Intel's certificate service
(tcbInfo, enclaveIdentity) with the certificates of their issuers. Not needed if
REPORT contains it. Without collateral, only the signature of a TDX quote is
checked, and no policy accepts it.

Certificates must be valid now, or at --time. For a TDX quote with collateral,
the default is the date of the collateral, except with --nonce.

Each step is "ok", "failed", "not compared" (nothing to compare with) or
"unproven" (virtual evidence). Exit code 0: accepted; 3: refused.`,
		Example: `  synod attest verify report.bin --endorsements vcek.der --endorsements cert_chain.pem --policy policy.json
  curl -sS --cacert service_cert.pem $SYNOD_URL/node/attestations | synod attest verify - --policy policy.json`,
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p, e := command.NewPrinter(env, c), newEvidenceFlags(env, c)
	f := c.Flags()
	policy := f.String("policy", "", "file with the values that you accept; see synod attest policy")
	endorsements := f.StringArray("endorsements", nil, "file with what the maker says about the machine; may be repeated")
	uvm := f.String("uvm", "", "endorsements of the utility VM: a COSE message, or its base64")
	node := f.String("node-cert", "", "certificate of the node to which the evidence must belong, PEM")
	at := f.String("time", "", "when certificates must be valid, such as 2026-01-31 or 2026-01-31T12:00:00Z (default now)")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		o, err := e.options(cmd)
		if err != nil {
			return err
		}
		o.Policy, err = command.ReadPolicy(env, *policy)
		if err != nil {
			return err
		}
		for _, name := range *endorsements {
			if err := addFile(env, name, o.Endorsements.Add); err != nil {
				return err
			}
		}
		if *uvm != "" {
			if err := addFile(env, *uvm, o.Endorsements.AddUVM); err != nil {
				return err
			}
		}
		if *at != "" {
			if o.Time, err = parseTime(*at); err != nil {
				return command.Usagef(cmd, "--time: %w", err)
			}
		}
		if *node != "" {
			if o.NodeID, err = nodeOf(*node); err != nil {
				return err
			}
		}
		var all []evidence.Recorded
		err = addFile(env, a[0], func(b []byte) (err error) {
			all, err = evidence.Read(b)
			return err
		})
		if err != nil {
			return err
		}
		return printRecorded(p, evidence.CheckAll(all, o))
	}
	return c
}

// addFile reads an input with read, whose error gets the name of the input.
func addFile(env *command.Env, name string, read func([]byte) error) error {
	b, err := command.ReadInput(env, name)
	if err != nil {
		return err
	}
	err = read(b)
	if err == nil && len(b) == 0 { // a failed download must not switch a check off
		err = errors.New("the file is empty")
	}
	if err != nil {
		return hint.Add(fmt.Errorf("%s: %w", command.InputName(name), err), hint.Of(err))
	}
	return nil
}

// parseTime reads a date or a time.
func parseTime(text string) (time.Time, error) {
	if t, err := time.Parse(time.DateOnly, text); err == nil {
		return t, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return t, fmt.Errorf("%q is neither a date nor a time (RFC 3339)", text)
	}
	return t, nil
}

// nodeOf returns the ID of the node with a certificate.
func nodeOf(file string) (string, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return "", fmt.Errorf("read the node's certificate: %w", err)
	}
	cert, err := identity.ParseCertPEM(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	id, err := attest.ReportDataOf(cert.PublicKey)
	return hex.EncodeToString(id[:]), err
}

// printRecorded prints the results. The error is that of the first that is refused.
func printRecorded(p *command.Printer, out *evidence.Results) error {
	var refused error
	for i, r := range out.Evidence {
		if refused == nil {
			refused = refusal(r)
		}
		if p.WantsJSON() {
			continue
		}
		if i > 0 {
			fmt.Fprintln(p.Out)
		}
		if len(out.Evidence) > 1 {
			fmt.Fprintf(p.Out, "node %s\n", r.NodeID)
		}
		printSteps(p, r)
	}
	if p.WantsJSON() {
		return errors.Join(p.JSON(out), refused)
	}
	return refused
}

// refusal returns the error for a result that is not accepted, or nil.
func refusal(r *evidence.Result) error {
	if r.Accepted {
		return nil
	}
	return hint.Add(command.Unverified(errors.New(r.Verdict)), r.Hint)
}

// printSteps prints one line for each step, and the verdict if it is not an error.
func printSteps(p *command.Printer, r *evidence.Result) {
	if r.Note != "" {
		fmt.Fprintf(p.Out, "note: %s\n", r.Note)
	}
	for _, s := range r.Steps {
		text := ""
		if s.Text != "" {
			text = " (" + s.Text + ")"
		}
		line := strings.NewReplacer("\r", `\r`, "\n", `\n`).Replace(s.Name + command.Prefixed(": ", s.Value) + text)
		fmt.Fprintf(p.Out, "%-12s  %s\n", s.Result, line)
	}
	if r.Warning != "" {
		fmt.Fprintf(p.Out, "warning: %s\n", r.Warning)
	}
	if r.Accepted {
		fmt.Fprintln(p.Out, r.Verdict)
		if r.Hint != "" {
			fmt.Fprintf(p.Out, "hint: %s\n", r.Hint)
		}
	}
}
