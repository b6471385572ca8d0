package trustcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/attestcmd"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/cli/recoverycmd"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/member/records"
	"synod/internal/trust/evidence"
)

// New makes the command synod trust.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("trust", "Write trust files, and sign what they follow",
		newWrite(env), newStatus(env), recoverycmd.NewSign(env), newSuccessions(env))
}

func newWrite(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "write --out FILE",
		Short: "Write a trust file, with which clients follow recoveries",
		Long: `A trust file names the service's key, its members and a signed root. Clients take
it as their policy, and accept a new key if more than half of the members have
signed its succession.

With --service-cert, the members are those that this service lists: check them
in the output. The file keeps the constraints of --policy. If that is an older
trust file, members must have signed all changes since. Exit code 3: they have
not.

On Intel TDX and Azure's VMs, --follow-firmware also accepts the policy's images
on each later firmware that more than half of the members sign by their votes.`,
		Example: "  synod trust write --service-cert service_cert.pem --out trust.json\n  synod trust write --policy trust.json --out trust.json",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.HandlesOldTrustFile = true
	out := c.Flags().String("out", "", "file to write")
	follow := c.Flags().Bool("follow-firmware", false, "accept the policy's images on later firmware that members sign")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *out == "" {
			return command.Usagef(cmd, "pass the file to write with --out")
		}
		file, err := makeFile(cmd, n, *follow)
		if err != nil {
			return err
		}
		text, err := file.Policy.Encode()
		if err != nil {
			return err
		}
		err = command.RefuseOtherService(env, *out, keysOf(n, file)...)
		if err != nil {
			return err
		}
		err = command.Save(env.Stderr, *out, text)
		if err != nil {
			return err
		}
		for _, warning := range file.Warnings {
			command.Warn(env, "%s", warning)
		}
		key, consortium := file.Policy.Service[0].Value, file.Policy.Consortium
		lines := []string{
			fmt.Sprintf("wrote %s: service %s, whose ledger must contain transaction %s", *out, key, consortium.Floor.TxID),
			fmt.Sprintf("a succession needs %d of these members:", consortium.Threshold),
		}
		awaited := consortium.Awaited()
		for _, m := range consortium.Members {
			line := "  " + propose.MemberLine(m)
			if slices.Contains(awaited, m.Key) {
				line += ", not active yet"
			}
			lines = append(lines, line)
		}
		if consortium.NeededOfActive() < consortium.Threshold {
			lines = append(lines, fmt.Sprintf("or, as for a vote, %d of those who are active", consortium.NeededOfActive()))
		}
		if file.Policy.FollowsFirmware() {
			lines = append(lines, "as many can sign new firmware for the file's images")
		}
		return p.Line(map[string]any{
			"file": *out, "service_key": key, "floor": consortium.Floor.TxID, "threshold": consortium.Threshold, "members": consortium.Members,
		}, "%s", strings.Join(lines, "\n"))
	}
	return c
}

// keysOf returns the keys that the service of a new trust file is known to have had.
func keysOf(n *command.Conn, file *signing.File) []string {
	keys := []string{file.Policy.Service[0].Value}
	base, _ := n.ReadPolicy() // makeFile has read it
	if base.NamesService() {
		keys = append(keys, base.Service[0].Value)
	}
	service, _ := file.Policy.Consortium.Service() // the file has just been made
	for _, earlier := range service.Earlier() {
		keys = append(keys, earlier.Fingerprint())
	}
	return keys
}

func makeFile(cmd *cobra.Command, n *command.Conn, follow bool) (*signing.File, error) {
	base, err := n.ReadPolicy()
	if err != nil {
		return nil, err
	}
	// A policy with only code accepts each service that runs this code, also one of the host's own.
	if n.ServiceCert == "" && !base.NamesService() {
		return nil, command.Usagef(cmd, "name the service with --service-cert, or with an older trust file as --policy")
	}
	if follow && !base.FollowsFirmware() {
		err = base.CanFollowFirmware()
		if err != nil {
			return nil, err
		}
		base = new(*base)
		base.FollowFirmware = &evidence.FollowFirmware{}
	}
	ctx, cl, done, err := n.Dial(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer done()
	certificates, err := withEarlierKeys(ctx, n, cl)
	if err != nil {
		command.Warn(n.Env(), "the file will not verify receipts that were saved before a recovery, so keep the earlier file or certificate: %v", err)
		certificates = cl.ServiceCertificate()
	}
	// The search for earlier keys may have used up the time limit.
	ctx, cancel := ctxtime.WithTimeout(cmd.Context(), n.Timeout)
	defer cancel()
	file, err := records.Ask(ctx, cl, func(node *evidence.Gatherer) (*signing.File, error) {
		return signing.TrustFile(node, string(certificates), base)
	})
	if signing.ReasonOf(err) == signing.ReasonUnproven {
		return nil, hint.Add(command.Unverified(err), "synod trust status shows what is missing")
	}
	return file, err
}

// withEarlierKeys returns the service's certificate with the earlier keys that it endorses.
func withEarlierKeys(ctx context.Context, n *command.Conn, cl *client.Client) ([]byte, error) {
	network, err := cl.Network(ctx)
	if err != nil || network.RecoveryCount == 0 {
		return cl.ServiceCertificate(), nil //nolint:nilerr // the next request reports it
	}
	service, err := trusted.Parse(cl.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	record, err := attestcmd.Collect(ctx, n.Env(), n, "")
	if err != nil {
		return nil, err
	}
	service, err = record.WithEarlier(service)
	if err != nil {
		return nil, err
	}
	return service.HistoryPEM(), nil
}
