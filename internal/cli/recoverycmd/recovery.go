package recoverycmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/cli/propose"
	"synod/internal/node/nodewire"
	"synod/internal/store/keyfile"
	"synod/internal/store/wholefile"
	"synod/internal/verify/signing"
)

// New makes the command synod recovery.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("recovery", "Recover a service from its ledger, with members' recovery shares",
		newRecoveryStatus(env), newRecoveryOpen(env),
		command.NewGroup("share", "A member's recovery share", newShareGet(env), newShareSubmit(env)))
}

func newRecoveryStatus(env *command.Env) *cobra.Command {
	c := command.NewQuery(env, &cobra.Command{
		Use:     "status",
		Short:   "Show the progress of a recovery and the next step",
		Example: "  synod recovery status --url https://127.0.0.1:8000 --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		sealing, err := cl.Sealing(ctx)
		if err != nil {
			return err
		}
		r, err := cl.Recovery(ctx)
		var response *synod.Error
		if errors.As(err, &response) && response.Status == 404 {
			return p.Line(map[string]any{"recovered": false, "sealing": sealing}, "This service has never been recovered. Nothing to do.\n%s", sealingText(sealing))
		}
		if err != nil {
			return err
		}
		next, lines := nextStep(r), progress(r)
		if r.NodeState == "ReadingPrivateLedger" {
			var state nodewire.NodeState
			if _, err := cl.Get(ctx, "/node/state", &state); err != nil {
				return err
			}
			if state.Progress != "" {
				lines = append(lines, printable.Escape(state.Progress))
			}
		}
		signatures := successionOf(ctx, cl)
		if signatures != nil {
			lines = append(lines, SuccessionLine(signatures))
		}
		return p.Line(struct {
			*client.Recovery
			Sealing    *client.Sealing   `json:"sealing"`
			Next       string            `json:"next"`
			Succession *signing.Progress `json:"succession,omitempty"`
		}{r, sealing, next, signatures}, "%s\n%s\n%s\nnext: %s", strings.Join(lines, "\n"), dropped(r), sealingText(sealing), next)
	})
	query := c.RunE
	c.RunE = func(cmd *cobra.Command, a []string) error {
		n := command.ConnOf(cmd)
		if n.ServiceCert != "" && !cmd.Flags().Changed("policy") {
			n.Policy = "" // the trust file of SYNOD_POLICY refuses a service until its recovery is over
		}
		return query(cmd, a)
	}
	return c
}

// sealingText says whether the service can come back without shares.
func sealingText(s *client.Sealing) string {
	switch {
	case !s.Allowed:
		return "sealed resume: not allowed by members; a recovery requires recovery shares"
	case s.Directory == "":
		return "sealed resume: allowed, but this node has no directory for sealed secrets (output_files.sealed_ledger_secret_location)"
	case s.Error != "":
		return "sealed resume: allowed, but this node cannot seal secrets: " + s.Error
	case s.At.IsZero():
		return "sealed resume: allowed; this node has no sealed secrets yet"
	}
	return fmt.Sprintf("sealed resume: allowed; this node has sealed secrets in %s (key: %s)", s.Directory, s.Key)
}

// progress is what has been reached.
func progress(r *client.Recovery) []string {
	lines := []string{fmt.Sprintf("service: %s, %s so far; this node: %s", r.Status, command.Counted(r.Count, "recovery"), r.NodeState)}
	if r.Resumed {
		lines = append(lines, "resumed from the sealed secrets of a node, with the same identity and without recovery shares")
	}
	if r.Status == "WaitingForRecoveryShares" {
		sent := 0
		for _, has := range r.Members {
			if has {
				sent++
			}
		}
		lines = append(lines, fmt.Sprintf("shares: %d of %d needed", sent, r.Threshold))
	}
	if r.Target > 0 {
		lines = append(lines, fmt.Sprintf("private ledger: read up to %d of %d", r.Read, r.Target))
	}
	return lines
}

// dropped is what the recovery could not keep.
func dropped(r *client.Recovery) string {
	if r.DroppedTo <= r.After.SeqNo {
		return fmt.Sprintf("recovered after: %s; no entries were dropped", r.After)
	}
	return fmt.Sprintf("recovered after: %s; dropped entries: %d to %d, not covered by a signature (readable up to %d)",
		r.After, r.After.SeqNo+1, r.DroppedTo, max(r.ReadableTo, r.After.SeqNo))
}

// nextStep is what somebody has to do now.
func nextStep(r *client.Recovery) string {
	switch {
	case r.Status == "Recovering" && r.Until != nil:
		return fmt.Sprintf("start the other nodes (command.type Join); %d of %d are missing. The service opens automatically when they have joined, or without them at %s",
			r.WaitsFor, r.Nodes, r.Until.Format(time.RFC3339))
	case r.Status == "Recovering":
		return "start the other nodes (command.type Join); then members vote with synod recovery open"
	case r.Status == "WaitingForRecoveryShares" && r.NodeState == "PartOfPublicNetwork":
		var waiting []string
		for _, id := range slices.Sorted(maps.Keys(r.Members)) {
			if !r.Members[id] {
				waiting = append(waiting, string(id))
			}
		}
		return "members submit their shares with synod recovery share submit; missing: " + strings.Join(waiting, " ")
	case r.Status == "WaitingForRecoveryShares":
		return "wait: the nodes read the private ledger, then the service opens automatically"
	case r.NodeState != "PartOfNetwork":
		return "wait: the service is open; this node still reads the private ledger"
	}
	return "nothing: the service is open"
}

// shareOf decrypts the share of the member whose keys are NAME_cert.pem and
// NAME_enc_privk.pem.
func shareOf(ctx context.Context, cl *client.Client, name, key string) ([]byte, *client.KeySigner, error) {
	signer, err := pemfile.ReadSigner(name)
	if err != nil {
		return nil, nil, err
	}
	private, err := keyfile.ReadKey(cmp.Or(key, name+"_enc_privk.pem"))
	if err != nil {
		return nil, nil, fmt.Errorf("the member's encryption key: %w", err)
	}
	sealed, err := cl.EncryptedShare(ctx, signer.ID())
	if err != nil {
		return nil, nil, err
	}
	share, err := client.DecryptBoundShare(private, sealed)
	return share, signer, err
}

// sealedShare is the file with a share that only the nodes of a checked recovery can read.
type sealedShare struct {
	Encrypted []byte `json:"encryptedShare"`
}

func newShareGet(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "get --as MEMBER --out FILE",
		Short: "Fetch and decrypt a member's recovery share",
		Long: `Writes the member's share to a file that only its owner can read.
Keep the file secret: enough shares decrypt the service's private data. To
recover a service, use synod recovery share submit, which needs no file.` + checkHelp + `
After the check, the file has the share encrypted for this recovery, in JSON.`,
		Example: "  synod recovery share get --as keys/member0 --out share.bin --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().String("as", "", propose.AsHelp)
	key := c.Flags().String("encryption-key", "", "the member's private encryption key (default NAME_enc_privk.pem)")
	out := c.Flags().String("out", "", "file to write, which must not exist")
	check := &recoveryCheck{}
	check.addFlags(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *as == "" || *out == "" {
			return command.Usagef(cmd, "pass a member with --as and a file with --out")
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		share, signer, err := shareOf(ctx, cl, *as, *key)
		if err != nil {
			return err
		}
		sealed, err := check.seal(ctx, cmd, n, cl, signer.ID(), share)
		if err == nil && sealed != nil {
			share, err = json.Marshal(sealedShare{sealed})
		}
		if err != nil {
			return err
		}
		f, err := wholefile.Create(*out, 0o600)
		if err != nil {
			return err
		}
		_, err = f.Write(share)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		return p.Line(map[string]string{"member_id": string(signer.ID()), "file": *out},
			"wrote %s: the recovery share of member %s; keep it secret, and delete it after use", *out, command.ShortID(string(signer.ID())))
	}
	return c
}

func newShareSubmit(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "submit --as MEMBER",
		Short: "Submit a member's recovery share",
		Long: `Fetches the member's share, decrypts it in memory and sends it, signed. The
recovery of private data begins when enough shares are submitted. A share can be
submitted again.` + checkHelp + `
After the check, the share is sent encrypted for the key in the statement.` + signHelp + `
Typed in a terminal, it waits for the shares of other members.`,
		Example: "  synod recovery share submit --as keys/member0 --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().String("as", "", propose.AsHelp)
	key := c.Flags().String("encryption-key", "", "the member's private encryption key (default NAME_enc_privk.pem)")
	file := c.Flags().String("share", "", "file with the decrypted share, or from synod recovery share get (default: fetch and decrypt it)")
	check := &successionSigner{}
	check.addFlags(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *as == "" {
			return command.Usagef(cmd, "pass a member with --as")
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		var share []byte
		var signer *client.KeySigner
		if *file != "" {
			if share, err = textfile.ReadBytes(*file, textfile.SizeMax); err == nil {
				signer, err = pemfile.ReadSigner(*as)
			}
		} else {
			share, signer, err = shareOf(ctx, cl, *as, *key)
		}
		if err != nil {
			return err
		}
		var sealed sealedShare
		// Only a member's own file counts as encrypted already: the node chose the other bytes.
		if *file == "" || json.Unmarshal(share, &sealed) != nil || len(sealed.Encrypted) == 0 {
			if sealed.Encrypted, err = check.seal(ctx, cmd, n, cl, signer.ID(), share); err != nil {
				return err
			}
		}
		member := client.NewMember(cl, signer)
		submit := member.SubmitShare
		if sealed.Encrypted != nil {
			submit, share = member.SubmitEncryptedShare, sealed.Encrypted
		}
		response, err := submit(ctx, share)
		if hasStatus(err, http.StatusForbidden) {
			// The share may have come after the threshold, but the signature still counts.
			check.afterwards(cmd, n, []string{*as}, false)
		}
		if err != nil {
			return err
		}
		err = p.Line(response, "%s", response.Message)
		if !cmd.Flags().Changed("wait") {
			check.wait = command.IsTerminal(env.Stdin) && command.IsTerminal(command.Unwrapped(env.Stdout)) && isTyped()
		}
		check.afterwards(cmd, n, []string{*as}, response.Enough())
		return err
	}
	return c
}
