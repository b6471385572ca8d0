package recoverycmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/cli/propose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/node/nodewire"
)

// opening has the arguments of transition_service_to_open: two certificates in PEM.
type opening struct {
	Next     string `json:"next_service_identity"`
	Previous string `json:"previous_service_identity"`
}

func newRecoveryOpen(env *command.Env) *cobra.Command {
	var nextFile string
	args := &opening{}
	check := &successionSigner{}
	c := propose.NewCommand(env, propose.Spec{
		Use: "open --previous-identity FILE", Short: "Propose to open a recovered service, and vote for it",
		Long: `Proposes transition_service_to_open with two certificates: of the lost service
and of the recovered one. Use your own copy of the first, from before the loss,
not a copy from the operator who recovers the service. This prevents the opening
of a forked ledger. Only its key counts, so it may be expired or from before a
renewal. The service then waits for recovery shares.` + checkHelp + signHelp,
		Example:   "  synod recovery open --previous-identity previous_cert.pem --as keys/member0 --as keys/member1 --service-cert service_cert.pem",
		Args:      cobra.NoArgs,
		ReuseOpen: true,
		Action: func(c *cobra.Command, _ []string) (action client.Action, done string, err error) {
			nextFile = cmp.Or(nextFile, c.Flags().Lookup("service-cert").Value.String())
			err = check.readPolicy()
			if err != nil {
				return action, "", err
			}
			if (check.previous == "" && !command.IsTrustFile(check.policy)) || nextFile == "" {
				return action, "", command.Usagef(c, "pass the certificate of the lost service with --previous-identity or its trust file with --policy, and the certificate of the recovered service with --service-cert")
			}
			if check.previous != "" {
				args.Previous, err = pemfile.Read(check.previous, pemfile.Certificates)
			}
			if err != nil {
				return action, "", err
			}
			args.Next, err = pemfile.Read(nextFile, pemfile.Certificates)
			return client.Action{Name: "transition_service_to_open", Args: args}, "the service waits for recovery shares", err
		},
		Before: func(c *cobra.Command, n *command.Conn, offline bool) error {
			err := check.beforeOpening(c, n, nextFile, offline)
			if check.found != nil {
				args.Previous = string(check.found.PEM())
			}
			if err != nil || offline {
				return err
			}
			return args.useRecorded(c.Context(), n)
		},
	})
	vote := c.RunE
	c.RunE = func(cmd *cobra.Command, a []string) error {
		err := vote(cmd, a)
		voted := err == nil || errors.Is(err, command.ErrUndecided)
		n := command.ConnOf(cmd)
		if voted && !cmd.Flags().Changed("digest-out") && sameKey(nextFile, n.ServiceCert) {
			check.afterwards(cmd, n, propose.MemberNames(cmd), false)
		}
		return err
	}
	check.addFlags(env, c)
	c.Flags().StringVar(&nextFile, "next-identity", "", "PEM file with the certificate of the recovered service (default --service-cert)")
	return c
}

// sameKey reports whether two files have certificates of one key.
func sameKey(a, b string) bool {
	one, errOne := trusted.FirstFingerprint(a)
	other, errOther := trusted.FirstFingerprint(b)
	return errOne == nil && errOther == nil && one == other
}

// useRecorded replaces each certificate by the one that the service has recorded for the same key.
//
// Members save their copies at different times, so after a renewal they have different certificates of
// one key. Each would then submit a proposal of its own, and none would get a majority. Nodes of CCF and
// of releases up to 0.3.0 would also refuse all but the newest certificate.
func (o *opening) useRecorded(ctx context.Context, n *command.Conn) error {
	ctx, cl, done, err := n.Dial(ctx)
	if err != nil {
		return err
	}
	defer done()
	// An interface may serve /gov alone. Then the member's own copies stay, and the node judges them.
	var lost nodewire.PreviousIdentity
	if _, err := cl.Get(ctx, "/node/service/previous_identity", &lost); err == nil {
		o.Previous = renewalOf(o.Previous, lost.PreviousServiceIdentity)
	}
	var network nodewire.Network
	if _, err := cl.Get(ctx, "/node/network", &network); err == nil {
		o.Next = renewalOf(o.Next, network.ServiceCertificate)
	}
	return nil
}

// renewalOf returns the offered certificate if it has the key of the member's own, and else the member's
// own. The node chose the offered text, so the member signs nothing of it but that one certificate.
func renewalOf(own, offered string) string {
	cert, err := identity.ParseCertPEM([]byte(offered))
	if err != nil || !identity.SameKey(own, offered) {
		return own
	}
	return identity.CertPEM(cert.Raw)
}
