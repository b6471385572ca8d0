package selftestcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/image/launch"
	"synod/internal/store/keyfile"
)

type object = map[string]any

// Files and directories of a node, all in one directory.
const (
	serviceFile   = launch.ServiceCertificateFile
	previousFile  = "previous_cert.pem"
	sealedDir     = launch.SealedDir
	previouslyDir = launch.PreviouslySealedDir
)

// machine runs one node at a time.
type machine interface {
	// boot starts a node with the files in dir, and returns when it has written serviceFile there.
	// command is that of a node's configuration. After stop, dir has what the node has written.
	boot(ctx context.Context, dir string, command object) (*running, error)
}

// running is a node.
type running struct {
	url    string
	cancel context.CancelFunc
	ended  chan struct{}
	err    error // why it has ended; valid after that
}

// begin calls run, which must return soon after its context ends.
func begin(ctx context.Context, run func(context.Context) error) *running {
	ctx, cancel := context.WithCancel(ctx)
	n := &running{cancel: cancel, ended: make(chan struct{})}
	// Goroutine: runs the node. stop ends it, and waits.
	go func() {
		defer close(n.ended)
		n.err = run(ctx)
	}()
	return n
}

func (n *running) stop() error {
	n.cancel()
	<-n.ended
	return n.err
}

// await calls try until it succeeds, the node ends, or ctx ends.
func (n *running) await(ctx context.Context, try func() error) error {
	const pause = 20 * time.Millisecond
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
		case <-n.ended:
		case <-time.After(pause):
			continue
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
		if n.err == nil {
			return errors.New("the node has ended")
		}
		return n.err
	}
}

// service is a service of one node and one member.
type service struct {
	machine     machine
	dir         string
	node        *running
	trusted     trusted.List // the key of certificate
	certificate []byte
	client      *client.Client
	signer      *client.KeySigner
	written     synod.TxID // of the last proposal
}

// startService makes the member's keys, and starts a new service.
func startService(ctx context.Context, m machine, dir string) (*service, error) {
	keys := filepath.Join(filepath.Dir(dir), "member") // not on the node's disk
	if err := errors.Join(os.Mkdir(dir, 0o700), os.Mkdir(keys, 0o700)); err != nil {
		return nil, err
	}
	if _, err := keyfile.Write(keys, "member", identity.Secp384r1, true); err != nil {
		return nil, err
	}
	cert, key, err := keyfile.Read(filepath.Join(keys, "member"))
	if err != nil {
		return nil, err
	}
	s := &service{machine: m, dir: dir}
	if s.signer, err = client.NewKeySigner(cert, key); err != nil {
		return nil, err
	}
	const certFile, keyFile, constitutionFile = "member_cert.pem", "member_enc_pubk.pem", "constitution.js"
	err = errors.Join(
		os.Rename(filepath.Join(keys, certFile), filepath.Join(dir, certFile)), os.Rename(filepath.Join(keys, keyFile), filepath.Join(dir, keyFile)),
		os.WriteFile(filepath.Join(dir, constitutionFile), []byte(constitutions.Default()), 0o600))
	if err != nil {
		return nil, err
	}
	err = s.boot(ctx, "/node/ready/gov", object{"type": "Start", "start": object{
		"constitution_files": []string{constitutionFile},
		"members":            []object{{"certificate_file": certFile, "encryption_public_key_file": keyFile}},
	}})
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// boot starts the node, and waits until it serves a path. A later node must have the first one's identity.
func (s *service) boot(ctx context.Context, ready string, command object) (err error) {
	if s.node, err = s.machine.boot(ctx, s.dir, command); err != nil {
		return err
	}
	if s.certificate == nil {
		if s.certificate, err = os.ReadFile(filepath.Join(s.dir, serviceFile)); err != nil {
			return err
		}
	}
	if s.trusted, err = trusted.ParseList(s.certificate); err != nil {
		return err
	}
	if s.client, err = client.Dial(s.node.url, client.WithServiceCertificate(s.certificate), client.WithoutProxy()); err != nil {
		return err
	}
	return s.node.await(ctx, func() error {
		_, err := s.client.Get(ctx, ready, nil)
		return err
	})
}

func (s *service) close() {
	if s.client != nil {
		s.client.Close()
	}
	if s.node != nil {
		_ = s.node.stop() // the steps have their results
	}
}

// pass has the member pass an action, and waits until that is committed.
func (s *service) pass(ctx context.Context, name string, args object) error {
	body, err := client.ProposalBody(client.Action{Name: name, Args: args})
	if err != nil {
		return err
	}
	member := client.NewMember(s.client, s.signer)
	p, err := member.Propose(ctx, body)
	if err == nil && p.State == client.ProposalOpen {
		p, err = member.Vote(ctx, p.ID, client.BallotFor)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if p.State != client.ProposalAccepted {
		return fmt.Errorf("the proposal %s is %s", name, p.State)
	}
	s.written = p.TxID
	return s.client.WaitCommitted(ctx, p.TxID)
}

// open activates the member, and opens the service.
func (s *service) open(ctx context.Context) error {
	err := s.node.await(ctx, func() error { // it needs a first signature
		_, err := client.NewMember(s.client, s.signer).Activate(ctx)
		return err
	})
	if err != nil {
		return err
	}
	return s.pass(ctx, "transition_service_to_open", object{"next_service_identity": string(s.certificate)})
}

// seal allows sealing, and waits until the node has sealed. It returns a description of the key.
func (s *service) seal(ctx context.Context) (string, error) {
	if err := s.pass(ctx, "set_sealed_resume", object{"allowed": true}); err != nil {
		return "", err
	}
	var state *client.Sealing
	err := s.node.await(ctx, func() (err error) {
		if state, err = s.client.Sealing(ctx); err == nil && state.Error == "" && state.At.SeqNo < s.written.SeqNo {
			return errors.New("the node has sealed nothing")
		}
		return err
	})
	if err != nil {
		return "", err
	}
	if state.Error != "" {
		return state.Key, errors.New(state.Error)
	}
	return state.Key, nil
}

// resume stops the node, and starts another from the sealed files. It must have the last
// transaction, and commit a new one.
func (s *service) resume(ctx context.Context) error {
	s.client.Close()
	if err := s.node.stop(); err != nil {
		return err
	}
	in := func(name string) string { return filepath.Join(s.dir, name) }
	err := errors.Join(os.RemoveAll(in(previouslyDir)), os.Rename(in(sealedDir), in(previouslyDir)), os.Rename(in(serviceFile), in(previousFile)))
	if err != nil {
		return err
	}
	err = s.boot(ctx, "/node/ready/app", object{"type": "Recover", "recover": object{
		"previous_service_identity_file": previousFile, "previous_sealed_ledger_secret_location": previouslyDir, "sealed_resume": true,
	}})
	if err != nil {
		return err
	}
	if err := s.client.WaitCommitted(ctx, s.written); err != nil {
		return fmt.Errorf("the transaction from before the stop: %w", err)
	}
	return s.pass(ctx, "set_sealed_resume", object{"allowed": false})
}
