package govcmd

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/cli/activate"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
)

func newProposalSubmit(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "submit REQUEST --signature-in FILE",
		Short: "Send a request that was signed elsewhere",
		Long: `Sends the request that --digest-out wrote, with the signature over its digest:
ASN.1 DER, as openssl and HSMs make it, or r followed by s.`,
		Example: `  synod proposal create open.json --cert member0_cert.pem --service-cert service_cert.pem \
    --digest-out request.json | xxd -r -p > digest
  openssl pkeyutl -sign -inkey member0_privk.pem -in digest -out signature
  synod proposal submit request.json --signature-in signature`,
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	file := c.Flags().String("signature-in", "", "file with the signature")
	checkFreeze := newFreezeCheck(env, c)
	propose.AddHistoryFlags(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if *file == "" {
			return command.Usagef(cmd, "pass the file with the signature with --signature-in")
		}
		text, err := textfile.Read(a[0])
		if err != nil {
			return fmt.Errorf("read request: %w", err)
		}
		var r propose.Prepared
		if err := textfile.UnmarshalStrict(text, &r); err != nil {
			return fmt.Errorf("%s: not a request that --digest-out wrote: %w", a[0], err)
		}
		u, err := r.Unsigned()
		if err != nil {
			return fmt.Errorf("%s: %w", a[0], err)
		}
		signature, err := textfile.ReadBytes(*file, textfile.SizeMax)
		if err != nil {
			return fmt.Errorf("read signature: %w", err)
		}
		message, err := u.Finish(signature)
		if err != nil {
			return fmt.Errorf("%s: %w", *file, err)
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		checked, err := checkPrepared(ctx, env, n, cl, &r)
		if err == nil && r.Kind == client.KindProposal {
			err = checkFreeze(ctx, cl, r.Payload)
		}
		if err == nil {
			err = r.ConfirmHistory(ctx, cmd, cl)
		}
		if err != nil {
			return err
		}
		favoured := r.SaveVote(ctx, env, cl)
		resp, err := cl.Submit(ctx, r.Path, message)
		if err != nil {
			return r.ExplainRefusal(err, a[0])
		}
		if !resp.TxID.IsZero() {
			if err := cl.WaitCommitted(ctx, resp.TxID); err != nil {
				return err
			}
		}
		if r.Kind == client.KindAck {
			activate.Finish(ctx, env, cl, checked)
		}
		if r.Kind == client.KindBallot {
			propose.WarnOfUnsigned(ctx, env, cl, r.ProposalID)
		}
		propose.AfterSubmission(ctx, env, cl, resp)
		r.AwaitKeeper(ctx, env, cl, favoured)
		return printSubmitted(p, resp)
	}
	return c
}

// printSubmitted prints the service's response: a proposal, a state digest,
// or nothing.
func printSubmitted(p *command.Printer, resp *client.Response) error {
	var prop client.Proposal
	if json.Unmarshal(resp.Body, &prop) == nil && prop.ID != "" {
		prop.TxID = resp.TxID
		return printProposal(p, &prop)
	}
	var state struct {
		MemberID      string `json:"memberId"`
		StateDigest   string `json:"stateDigest"`
		TransactionID string `json:"transactionId"`
	}
	if json.Unmarshal(resp.Body, &state) == nil && state.StateDigest != "" {
		state.TransactionID = resp.TxID.String()
		return p.Line(state, "state digest %s (transaction %s)", state.StateDigest, resp.TxID)
	}
	return p.Line(map[string]string{"transactionId": resp.TxID.String()}, "accepted (transaction %s)", resp.TxID)
}
