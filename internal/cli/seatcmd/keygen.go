package seatcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/expiry"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/seat/parties"
	"synod/internal/store/keyfile"
)

// hostSuffix follows a party's name in the names of its host's files.
const hostSuffix = "_host"

// hostLife is that of a host's certificate. A new certificate is a new member, which would need a vote.
const hostLife = 20 * 365 * expiry.Day

const keygenHelp = `Makes the keys of a party: those of its member, NAME_*.pem, and those of its
host, NAME_host_*.pem. It then writes their public parts to NAME_party.json,
which you send to the other founders.

Keys that exist already are used, and never overwritten. So to protect the
member's keys by a passphrase or an HSM, run synod member keygen first.

Without --address, the party has no host. With --no-member, it has only a host.`

// keygen is synod seat keygen.
type keygen struct {
	env                *command.Env
	name, dir, address string
	noMember           bool
	written            []string
}

func newKeygen(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "keygen --name NAME --address HOST:PORT", Short: "Make a party's keys, and the file that it sends to the others", Long: keygenHelp,
		Example: "  synod seat keygen --name alice --address node.alice.example:8000", Args: command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	k := &keygen{env: env}
	f := c.Flags()
	f.StringVar(&k.name, "name", "", "name of the party and of its seat, and beginning of the files' names")
	f.StringVar(&k.address, "address", "", "`host:port` at which clients and the other parties reach your node")
	f.StringVar(&k.dir, "dir", ".", "directory for the files")
	f.BoolVar(&k.noMember, "no-member", false, "make only a host, which has no vote")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		err := k.checkFlags()
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		file, err := k.run()
		if err != nil {
			return err
		}
		result := map[string]any{"party_file": file, "files": k.written}
		return p.Line(result, "wrote %s\nnext: send %s to the other parties, and keep the files with privk in their names secret", strings.Join(k.written, ", "), file)
	}
	return c
}

func (k *keygen) checkFlags() error {
	err := parties.CheckName(k.name)
	switch {
	case err != nil:
		return fmt.Errorf("--name: %w", err)
	case k.address == "" && k.noMember:
		return errors.New("with --no-member, pass the host's --address")
	case k.address != "":
		_, _, err = parties.SplitAddress(k.address)
	}
	return err
}

func (k *keygen) run() (file string, err error) {
	party := &parties.Party{Name: k.name}
	if !k.noMember {
		party.Member, err = k.member()
	}
	if err != nil {
		return "", err
	}
	if k.address != "" {
		party.Host, err = k.host()
	}
	if err != nil {
		return "", err
	}
	text, err := party.Encode()
	if err != nil {
		return "", err
	}
	file = filepath.Join(k.dir, k.name+"_party.json")
	k.written = append(k.written, file)
	return file, command.Save(k.env.Stderr, file, text)
}

// ensure makes the keys with a name, unless they exist.
func (k *keygen) ensure(name string, encryption bool, life time.Duration) error {
	made, err := keyfile.WriteWith(k.dir, name, keyfile.Options{Curve: identity.Secp384r1, Encryption: encryption, Life: life})
	if errors.Is(err, os.ErrExist) {
		command.Note(k.env, "using the existing keys of %s", name)
		return nil
	}
	if err == nil {
		k.written = append(k.written, made.Files...)
	}
	return err
}

func (k *keygen) member() (*parties.Member, error) {
	err := k.ensure(k.name, true, keyfile.Life)
	if err != nil {
		return nil, err
	}
	key, err := k.env.Keys().Open(filepath.Join(k.dir, k.name))
	if err != nil {
		return nil, err
	}
	encryptionKey, err := key.EncryptionKey()
	if err == nil && encryptionKey == "" {
		err = errors.New("it has none")
	}
	if err != nil {
		return nil, fmt.Errorf("a founder needs an encryption key for its recovery share, as from synod member keygen: %w", err)
	}
	return &parties.Member{Certificate: key.CertificatePEM(), EncryptionKey: encryptionKey}, nil
}

func (k *keygen) host() (*parties.Host, error) {
	name := k.name + hostSuffix
	err := k.ensure(name, false, hostLife)
	if err != nil {
		return nil, err
	}
	key, err := k.env.Keys().Open(filepath.Join(k.dir, name))
	if err != nil {
		return nil, err
	}
	return &parties.Host{Certificate: key.CertificatePEM(), Address: k.address}, nil
}
