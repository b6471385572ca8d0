package provision

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/redact"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

// Operator is the member with which this server acts in every network. It may do only what is
// needed to run nodes: see constitutions/managed.
type Operator struct {
	redact.Struct

	cert              string // PEM
	encryptionPub     string // PEM, for networks whose members have no encryption keys
	encryptionKeyFile string
	signer            client.Signer
	// tls is the certificate for connections to nodes. It is nil if people sign by hand-off: no node
	// waits for them.
	tls *tls.Certificate
	// polling has the certificate with which nodes know this server's own reads. It is empty without tls,
	// and with pollingErr.
	polling    []client.Option
	pollingErr error
}

// OperatorOptions select the operator's key.
type OperatorOptions struct {
	// Dir has the files cert.pem, key.pem, enc_key.pem and enc_pubk.pem. LoadOperator creates
	// missing files. With Command or HandOff, key.pem is not used, and cert.pem must exist.
	Dir string
	// Command is a program that signs digests, with its arguments.
	Command []string
	// HandOff is a directory for digests that somebody signs by other means.
	HandOff string
}

// LoadOperator reads the operator's certificate and keys. It returns an error if other users can
// read key.pem.
func LoadOperator(o OperatorOptions, now func() time.Time) (*Operator, error) {
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("directory of the operator: %w", err)
	}
	path := func(name string) string { return filepath.Join(o.Dir, name) }
	elsewhere := len(o.Command) > 0 || o.HandOff != ""
	if err := makeOperator(path, elsewhere, now); err != nil {
		return nil, err
	}
	op := &Operator{encryptionKeyFile: path("enc_key.pem")}
	cert, err := wholefile.Read(path("cert.pem"))
	if err != nil {
		return nil, fmt.Errorf("operator's certificate: %w", err)
	}
	leaf, err := anykey.Leaf(cert)
	if err != nil {
		return nil, fmt.Errorf("operator's certificate: %s: %w", path("cert.pem"), err)
	}
	cert = []byte(identity.CertPEM(leaf.Raw))
	pub, err := wholefile.Read(path("enc_pubk.pem"))
	if err != nil {
		return nil, fmt.Errorf("operator's encryption key: %w", err)
	}
	op.cert, op.encryptionPub = string(cert), string(pub)
	key, err := publicKeyOf(cert)
	if err != nil {
		return nil, err
	}
	switch {
	case len(o.Command) > 0:
		op.signer = &commandSigner{key, o.Command}
	case o.HandOff != "":
		op.signer = &handOffSigner{key, o.HandOff, handOffMax}
	default:
		private, err := readPrivate(path("key.pem"))
		if err != nil {
			return nil, err
		}
		if op.signer, err = client.NewKeySigner(cert, private); err != nil {
			return nil, fmt.Errorf("operator: %w", err)
		}
	}
	if _, byHand := op.signer.(*handOffSigner); !byHand {
		if op.tls, err = tlsCertificate(cert, op.signer); err != nil {
			return nil, err
		}
		op.polling, op.pollingErr = pollingOf(op.signer, cert, now())
	}
	return op, nil
}

// pollingOf makes a poller. Reads with the operator's own certificate would have its rights, also those
// that the portal passes on.
func pollingOf(signer client.Signer, certPEM []byte, now time.Time) ([]client.Option, error) {
	id, public, err := client.MemberOf(certPEM)
	if err != nil {
		return nil, err
	}
	cert, key, err := identity.NewPoller(id, &tlsKey{public, signer}, now)
	if err != nil {
		return nil, err
	}
	return []client.Option{client.WithClientCertificate([]byte(cert), []byte(key))}, nil
}

// Polling returns the options for a client that watches a network. Nodes leave its reads out of their logs
// and metrics. It has no rights.
func (op *Operator) Polling() []client.Option { return slices.Clip(op.polling) }

// dial returns a client that watches the service with a certificate. It accepts expired certificates,
// because the server must still be able to renew them.
func dial(address, certificate string, polling []client.Option, more ...client.Option) (*client.Client, error) {
	own := []client.Option{client.WithServiceCertificate([]byte(certificate)), client.WithExpiredCertificates(), client.WithoutProxy()}
	return client.Dial("https://"+address, slices.Concat(own, polling, more)...)
}

// makeOperator creates missing files. It writes the certificate last: without a certificate, the
// next start creates a new key too.
func makeOperator(path func(string) string, elsewhere bool, now func() time.Time) error {
	if _, err := os.Stat(path("enc_pubk.pem")); errors.Is(err, fs.ErrNotExist) {
		key, pub, err := identity.NewEncryptionKey()
		if err != nil {
			return fmt.Errorf("make the operator's encryption key: %w", err)
		}
		if err := wholefile.Write(path("enc_key.pem"), []byte(key), 0o600); err != nil {
			return err
		}
		if err := wholefile.Write(path("enc_pubk.pem"), []byte(pub), 0o644); err != nil {
			return err
		}
	}
	_, err := os.Stat(path("cert.pem"))
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if elsewhere {
		return fmt.Errorf("operator certificate missing: %s. Copy it there from where the operator's key is", path("cert.pem"))
	}
	p, err := identity.NewMember("operator", identity.Secp384r1, now())
	if err != nil {
		return fmt.Errorf("make the operator's key: %w", err)
	}
	if err := wholefile.Write(path("key.pem"), []byte(p.KeyPEM), 0o600); err != nil {
		return err
	}
	return wholefile.Write(path("cert.pem"), []byte(p.CertPEM), 0o644)
}

func readPrivate(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, fmt.Errorf("private key: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("private key %s can be read by others (%04o): set its mode to 0600", name, info.Mode().Perm())
	}
	return wholefile.Read(name)
}

// ID returns the operator's member ID.
func (op *Operator) ID() synod.MemberID { return op.signer.ID() }

// genesisMember returns the operator as an initial member. It gets a recovery share only if no
// other member can have one.
func (op *Operator) genesisMember(withShare bool) (GenesisMember, error) {
	data, err := json.Marshal(map[string]any{"is_operator": true, "owner": "Synod managed service"})
	if err != nil {
		return GenesisMember{}, fmt.Errorf("encode the operator's data: %w", err)
	}
	m := GenesisMember{Certificate: op.cert, Data: data}
	if withShare {
		m.EncryptionKey = op.encryptionPub
	}
	return m, nil
}

// member returns the operator as a member of one network. It binds each signed request to this
// network: the operator has the same key in all networks, and anyone with the ledger of one could
// replay its requests in another.
func (op *Operator) member(c *client.Client) *client.Member {
	return client.NewBoundMember(c, op.signer)
}

// propose submits a proposal and waits until it is committed.
func (op *Operator) propose(ctx context.Context, c *client.Client, actions ...client.Action) (*client.Proposal, error) {
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return nil, err
	}
	p, err := op.member(c).Propose(ctx, body)
	if err != nil {
		return nil, err
	}
	return p, c.WaitCommitted(ctx, p.TxID)
}

// errNotAlone means that the constitution does not let the operator pass an action alone.
var errNotAlone = errors.New("the network's constitution does not allow the operator to do this alone")

// act proposes actions that the operator may pass alone. If other members would have to vote, it
// withdraws the proposal and returns errNotAlone.
func (op *Operator) act(ctx context.Context, c *client.Client, actions ...client.Action) error {
	_, err := op.actAndReport(ctx, c, actions...)
	return err
}

// actAndReport does the same as act, and returns the transaction of the proposal.
func (op *Operator) actAndReport(ctx context.Context, c *client.Client, actions ...client.Action) (synod.TxID, error) {
	p, err := op.propose(ctx, c, actions...)
	if err != nil {
		return synod.TxID{}, err
	}
	switch p.State {
	case client.ProposalAccepted:
		return p.TxID, nil
	case client.ProposalOpen:
		if _, err := op.member(c).Withdraw(ctx, p.ID); err != nil {
			return synod.TxID{}, fmt.Errorf("%w: %s (withdrawing it: %w)", errNotAlone, actions[0].Name, err)
		}
		return synod.TxID{}, fmt.Errorf("%w: %s", errNotAlone, actions[0].Name)
	case client.ProposalFailed:
		if p.Failure != nil {
			return synod.TxID{}, fmt.Errorf("%s failed: %s", actions[0].Name, p.Failure.Reason)
		}
	}
	return synod.TxID{}, fmt.Errorf("%s is %s", actions[0].Name, p.State)
}

// open returns the IDs of the operator's open proposals. The keys are the name of the first action
// and its argument release, with a space between them.
func (op *Operator) open(ctx context.Context, c *client.Client) (map[string]string, error) {
	all, err := c.Proposals(ctx)
	if err != nil {
		return nil, err
	}
	found := map[string]string{}
	for _, p := range all {
		if p.State != client.ProposalOpen || p.Proposer != op.ID() {
			continue
		}
		text, err := c.ProposalActions(ctx, p.ID)
		if err != nil {
			return nil, err
		}
		var body struct {
			Actions []struct {
				Name string
				Args struct{ Release string }
			}
		}
		if err := json.Unmarshal(text, &body); err != nil || len(body.Actions) == 0 {
			continue
		}
		found[body.Actions[0].Name+" "+body.Actions[0].Args.Release] = p.ID
	}
	return found, nil
}

// withdraw withdraws one of the operator's open proposals. name is a key of open. It returns no
// error if there is no such proposal.
func (op *Operator) withdraw(ctx context.Context, c *client.Client, name string) error {
	all, err := op.open(ctx, c)
	if err != nil || all[name] == "" {
		return err
	}
	_, err = op.member(c).Withdraw(ctx, all[name])
	return err
}

// share returns the operator's decrypted recovery share.
func (op *Operator) share(ctx context.Context, c *client.Client) ([]byte, error) {
	encrypted, err := c.EncryptedShare(ctx, op.ID())
	if err != nil {
		return nil, err
	}
	key, err := readPrivate(op.encryptionKeyFile)
	if err != nil {
		return nil, err
	}
	return client.DecryptBoundShare(key, encrypted)
}
