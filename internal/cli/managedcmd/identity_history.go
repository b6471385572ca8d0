package managedcmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// pastIdentity is one line of a network's identity history.
type pastIdentity struct {
	Fingerprint       string    `json:"key_fingerprint"`
	CertificateDigest string    `json:"fingerprint"` // as in 0.1.0
	Present           bool      `json:"present"`
	From              time.Time `json:"from,omitzero"`
	Until             time.Time `json:"until,omitzero"`
	Certificate       string    `json:"certificate"` // PEM
}

// NewIdentityHistory makes the command synod identity history.
func NewIdentityHistory(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "history NETWORK",
		Short: "List all identities of a managed network, oldest first",
		Long: `Fetches all certificates of a network from the managed service's identity
service: each recovery or restore creates a new one. --out writes them to one
file, which "synod receipt verify --service-cert" accepts for receipts of any
age. --previous writes the previous certificate, which members need to open a
recovered service (synod recovery open --previous-identity).

The identity service could return the certificates of another network: compare
the fingerprints with a trusted source. In JSON, they are "key_fingerprint". The
older field "fingerprint" is the SHA-256 of the certificate.`,
		Example: "  synod identity history bank --out identities.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	out := c.Flags().String("out", "", "write all certificates to this file, PEM")
	previous := c.Flags().String("previous", "", "write the previous certificate to this file, PEM")
	c.RunE = n.calling(func(ctx context.Context, cl *armclient.Client, argv []string) error {
		var response api.LedgerIdentity
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: "/ledgerIdentity/" + url.PathEscape(argv[0])}, &response); err != nil {
			return err
		}
		var all []pastIdentity
		var rows [][]string
		var pems strings.Builder
		for _, id := range append(response.Previous, model.Identity{Certificate: response.Certificate}) {
			sum, err := pemfile.Fingerprint([]byte(id.Certificate))
			if err != nil {
				return err
			}
			digest, err := pemfile.CertificateDigest([]byte(id.Certificate))
			if err != nil {
				return err
			}
			all = append(all, pastIdentity{Fingerprint: sum, CertificateDigest: digest, From: id.From, Until: id.Until, Certificate: id.Certificate})
			rows = append(rows, []string{sum, momentOf(id.From), momentOf(id.Until)})
			pems.WriteString(strings.TrimSpace(id.Certificate) + "\n")
		}
		last := len(all) - 1
		all[last].Present, rows[last][2] = true, "present"
		if last > 0 {
			all[last].From, rows[last][1] = all[last-1].Until, momentOf(all[last-1].Until)
		}
		if *previous != "" {
			if last == 0 {
				return fmt.Errorf("network %s has no previous identity", argv[0])
			}
			if err := command.Save(env.Stderr, *previous, []byte(all[last-1].Certificate)); err != nil {
				return err
			}
		}
		if *out != "" {
			if err := command.Save(env.Stderr, *out, []byte(pems.String())); err != nil {
				return err
			}
		}
		return p.Table(all, []string{"fingerprint", "from", "until"}, rows)
	})
	return c
}

// momentOf is a time as tables show it, or a dash if it is not known.
func momentOf(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format(time.DateTime)
}
