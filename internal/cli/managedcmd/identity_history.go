package managedcmd

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/attestcmd"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/member/pemfile"
)

// pastIdentity is one line of a network's identity history.
type pastIdentity struct {
	Fingerprint       string `json:"key_fingerprint"`
	CertificateDigest string `json:"fingerprint"` // as in 0.1.0
	Present           bool   `json:"present"`
	// Trusted is the user's key, if this identity has it or is endorsed by it. Otherwise the line is the server's word.
	Trusted *string `json:"trusted"`
	// First and Last are the transactions for which an earlier identity is endorsed.
	First       synod.TxID `json:"first,omitzero"`
	Last        synod.TxID `json:"last,omitzero"`
	From        time.Time  `json:"from,omitzero"`
	Until       time.Time  `json:"until,omitzero"`
	Certificate string     `json:"certificate"` // PEM

	certificate *x509.Certificate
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

The identity service could return the certificates of another network. Name the
present identity with a trust file (--policy), --service-cert or --fingerprint:
the command then gets the endorsements from a node, and writes only endorsed
keys, each limited to its own transactions.
Without these flags it needs no node, but the file trusts every
listed key without limit: compare each fingerprint with a trusted source.
Exit code 3: another service, or a certificate with a second key behind it.

In JSON, the fingerprint is "key_fingerprint". The older field "fingerprint" is
the SHA-256 of the certificate.`,
		Example: "  synod identity history bank --service-cert service_cert.pem --out identities.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	out := c.Flags().String("out", "", "write all certificates to this file, PEM")
	previous := c.Flags().String("previous", "", "write the previous certificate to this file, PEM")
	// SYNOD_SERVICE_CERT is not read: after a recovery, people run this command to replace that file.
	certFile := c.Flags().String("service-cert", "", "certificate that the network must have now, PEM")
	fingerprint := c.Flags().String("fingerprint", "", "fingerprint that the network must have now, in hex")
	trust := command.NewTrust(env, c, "")
	address := c.Flags().String("url", "", "address of the node to ask for endorsements (default: the network's)")
	c.RunE = n.calling(func(ctx context.Context, cl *armclient.Client, argv []string) error {
		var response api.LedgerIdentity
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: "/ledgerIdentity/" + url.PathEscape(argv[0])}, &response); err != nil {
			return err
		}
		h, err := readIdentityHistory(&response)
		if err != nil {
			return err
		}
		n.noteIdentity(argv[0], response.AppURI, response.Certificate)
		if trust.Policy != "" {
			err := h.identify(ctx, &command.Conn{Trust: *trust, URL: cmp.Or(*address, response.AppURI)})
			if err != nil {
				return err
			}
		}
		if err := h.compare(*certFile, *fingerprint); err != nil {
			return err
		}
		if h.trusted != nil {
			if err := h.endorse(ctx, env, cmp.Or(*address, response.AppURI)); err != nil {
				return err
			}
		}
		if *previous != "" {
			if err := h.savePrevious(env, argv[0], *previous); err != nil {
				return err
			}
		}
		if *out != "" {
			if err := h.save(env, *out); err != nil {
				return err
			}
		}
		if h.trusted == nil && len(h.all) > 1 {
			command.Warn(env, "this list is unsigned, and no endorsement was checked: compare all %d fingerprints with a trusted source, "+
				"or name the present identity with --service-cert or --fingerprint", len(h.all))
		}
		header, rows := h.table()
		return p.Table(h.all, header, rows)
	})
	return c
}

// identityHistory is a server's list of identities, and what the user's key says about it.
type identityHistory struct {
	all     []pastIdentity    // oldest first; never empty
	trusted *trusted.Identity // nil if the user has named no key
}

func readIdentityHistory(response *api.LedgerIdentity) (*identityHistory, error) {
	present := model.Identity{Certificate: response.Certificate}
	if n := len(response.Previous); n > 0 {
		present.From = response.Previous[n-1].Until
	}
	h := &identityHistory{}
	for _, id := range append(response.Previous, present) {
		line, err := lineOf(id)
		if err != nil {
			return nil, err
		}
		h.all = append(h.all, line)
	}
	h.all[len(h.all)-1].Present = true
	return h, nil
}

func lineOf(id model.Identity) (pastIdentity, error) {
	cert, err := parseServerCertificate(id.Certificate)
	if err != nil {
		return pastIdentity{}, err
	}
	return pastIdentity{
		Fingerprint: trusted.Fingerprint(cert), CertificateDigest: sha256hex.Sum(cert.Raw), From: id.From, Until: id.Until,
		Certificate: identity.CertPEM(cert.Raw), certificate: cert,
	}, nil
}

// identify checks that the present identity is the one that a node proves to the user's trust file.
func (h *identityHistory) identify(ctx context.Context, n *command.Conn) error {
	policy, err := n.ReadPolicy()
	switch {
	case err != nil:
		return err
	case !policy.NamesService():
		return fmt.Errorf("%s names no service: pass a trust file, --service-cert or --fingerprint", n.Policy)
	case n.URL == "":
		return errors.New("the server names no node that has the successions: pass one with --url")
	}
	service, err := n.Identify(ctx)
	if err != nil {
		return err
	}
	return h.compare("", service.Fingerprint())
}

// compare checks the present identity against each of the two flags that is set.
func (h *identityHistory) compare(certFile, fingerprint string) error {
	var wanted []trusted.List
	if fingerprint != "" {
		id, err := trusted.ParseFingerprint(fingerprint)
		if err != nil {
			return fmt.Errorf("--fingerprint: %w", err)
		}
		wanted = append(wanted, trusted.List{id})
	}
	if certFile != "" {
		list, err := pemfile.ReadTrusted(certFile)
		if err != nil {
			return err
		}
		wanted = append(wanted, list)
	}
	present := &h.all[len(h.all)-1]
	for _, want := range wanted {
		id, ok := want.Match(present.certificate)
		if !ok {
			return hint.Add(command.Unverified(fmt.Errorf("wrong service: its fingerprint is %s, want %s", present.Fingerprint, want)),
				"a recovery changes the fingerprint: get the present one from a member")
		}
		h.trusted, present.Trusted = &id, new(id.Fingerprint())
	}
	return nil
}

// endorse marks the identities that the trusted key endorses. Any node can supply the endorsements, because they are signed.
func (h *identityHistory) endorse(ctx context.Context, env *command.Env, address string) error {
	if len(h.all) > 1 {
		if address == "" {
			return errors.New("the server names no node that has the endorsements: pass one with --url")
		}
		record, err := attestcmd.Collect(ctx, env, &command.Conn{URL: address}, "")
		if err != nil {
			return hint.Add(err, "the endorsements of earlier identities come from a node: pass one that runs with --url")
		}
		if *h.trusted, err = record.WithEarlier(*h.trusted); err != nil {
			return command.Unverified(err)
		}
	}
	for _, earlier := range h.trusted.Earlier() {
		at := slices.IndexFunc(h.all, func(id pastIdentity) bool { return id.Fingerprint == earlier.Fingerprint() })
		if at < 0 { // the server omits it, but the file will have it
			line, err := lineOf(model.Identity{Certificate: string(earlier.PEM())})
			if err != nil {
				return err
			}
			h.all, at = slices.Insert(h.all, 0, line), 0
		}
		h.all[at].Trusted = new(h.trusted.Fingerprint())
		h.all[at].First, h.all[at].Last = earlier.Range()
	}
	return nil
}

func (h *identityHistory) savePrevious(env *command.Env, network, file string) error {
	if len(h.all) == 1 {
		return fmt.Errorf("network %s has no previous identity", network)
	}
	previous := h.all[len(h.all)-2]
	if h.trusted != nil {
		earlier := h.trusted.Earlier()
		if len(earlier) == 0 || earlier[0].Fingerprint() != previous.Fingerprint {
			return hint.Add(command.Unverified(fmt.Errorf("the present key does not endorse %s as its predecessor", previous.Fingerprint)),
				"a recovered service does so only when it opens. Until then, use the certificate that you had before the recovery")
		}
	}
	return h.write(env, file, []byte(previous.Certificate))
}

func (h *identityHistory) save(env *command.Env, file string) error {
	if h.trusted != nil {
		return h.write(env, file, h.trusted.HistoryPEM())
	}
	var text []byte
	for _, id := range h.all {
		text = append(text, id.Certificate...)
	}
	return h.write(env, file, text)
}

// write replaces a file of certificates only if that has a key of this network.
func (h *identityHistory) write(env *command.Env, file string, text []byte) error {
	var keys []string
	for _, id := range h.all {
		keys = append(keys, id.Fingerprint)
	}
	err := command.RefuseOtherService(env, file, keys...)
	if err != nil {
		return err
	}
	return command.Save(env.Stderr, file, text)
}

// table returns the list as text. With a trusted key, a further column says what that key vouches for.
func (h *identityHistory) table() (header []string, rows [][]string) {
	header = []string{"fingerprint", "from", "until"}
	if h.trusted != nil {
		header = append(header, "trust")
	}
	for _, id := range h.all {
		row := []string{id.Fingerprint, momentOf(id.From), momentOf(id.Until)}
		if id.Present {
			row[2] = "present"
		}
		switch {
		case h.trusted == nil:
		case id.Present:
			row = append(row, "your trusted key")
		case id.Trusted != nil:
			row = append(row, fmt.Sprintf("endorsed for %s to %s", id.First, id.Last))
		default:
			row = append(row, "not endorsed, and not written")
		}
		rows = append(rows, row)
	}
	return header, rows
}

// momentOf is a time as tables show it, or a dash if it is not known.
func momentOf(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format(time.DateTime)
}
