//go:build !nonodes

package seatcmd

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/member/seats"
	"synod/internal/node/logfmt"
	"synod/internal/seat"
	"synod/internal/seat/local"
	"synod/internal/seat/parties"
	"synod/internal/store/hostfile"
	"synod/internal/store/keyfile"
)

func (r *running) run(cmd *cobra.Command, files []string) error {
	machine, err := r.machine() // before any file of the host is read
	if err != nil {
		return err
	}
	cfg := seat.Config{
		TrustFile:  func() ([]byte, error) { return r.read(r.policy) },
		OfferAfter: r.offerAfter, GiveUpAfter: r.giveUpAfter,
		Log: slog.New(logfmt.New(r.env.Stdout, logfmt.Options{})),
	}
	cfg.Host, err = r.identity()
	if err != nil {
		return err
	}
	cfg.Peers, err = r.peers(cmd)
	if err != nil {
		return err
	}
	if len(files) > 0 {
		err = r.useParties(&cfg, files)
	}
	if err != nil {
		return err
	}
	if r.address == "" {
		return command.Usagef(cmd, "pass your node's --address, or the party files")
	}
	if len(cfg.Peers) == 0 && !r.start {
		return command.Usagef(cmd, "pass the address of another node with --url, or the party files")
	}
	err = r.configure(cmd, machine)
	if err != nil {
		return err
	}
	cfg.Dir = machine.Dir
	cfg.OwnURL = machine.Addresses.OwnURL()
	cfg.Machine = machine
	return seat.Run(cmd.Context(), cfg)
}

// read returns a text that the flags name. In a TEE, the host chooses what such a name leads to.
func (r *running) read(name string) ([]byte, error) {
	if r.virtual {
		return textfile.Read(name)
	}
	return hostfile.Read(name)
}

// plainIdentity does without the keyring, which opens any kind of file, and runs the helper that a key names.
func plainIdentity(files keyfile.Files) (seat.Identity, error) {
	const advice = "without --virtual, the host's key must be an unencrypted file, and can name no key helper"
	certificate, err := hostfile.ReadPEM(files.Certificate)
	if err != nil {
		return seat.Identity{}, fmt.Errorf("read the host's certificate: %w", err)
	}
	key, err := hostfile.ReadPEM(files.Key)
	if err != nil {
		return seat.Identity{}, hint.Add(fmt.Errorf("read the host's key: %w", err), advice)
	}
	id, err := seat.ParseIdentity(certificate, key)
	if err != nil {
		return id, hint.Add(fmt.Errorf("%s: %w", files.Key, err), advice)
	}
	return id, nil
}

func (r *running) identity() (seat.Identity, error) {
	if !r.virtual {
		return plainIdentity(keyfile.Locate(r.as))
	}
	key, err := r.env.Keys().Open(r.as)
	if err != nil {
		return seat.Identity{}, err
	}
	id := seat.Identity{Certificate: key.Certificate}
	id.Signer, err = key.Signer()
	if err != nil {
		return id, err
	}
	id.TLS, err = key.ClientCertificate()
	return id, err
}

func (r *running) peers(cmd *cobra.Command) ([]string, error) {
	var urls []string
	for _, text := range r.urls {
		parsed, err := url.Parse(text)
		if err != nil || parsed.Scheme != "https" || seats.URLOf(parsed.Host) == "" {
			return nil, command.Usagef(cmd, "--url is %q, want https://HOST:PORT", text)
		}
		urls = append(urls, seats.URLOf(parsed.Host))
	}
	return urls, nil
}

// useParties takes the addresses from the party files, and with --start the new service.
func (r *running) useParties(cfg *seat.Config, files []string) error {
	service, err := r.founders.serviceFrom(r.read, partyFiles(files))
	if err != nil {
		return err
	}
	hosts := service.Hosts()
	own := slices.IndexFunc(hosts, func(p *parties.Party) bool { return p.Host.ID() == cfg.Host.Signer.ID() })
	if own < 0 {
		return hint.Add(fmt.Errorf("no party file has the host %s", r.as), "pass your own party file too, and its host's key, as in --as alice_host")
	}
	r.address = cmp.Or(r.address, hosts[own].Host.Address)
	for i, p := range hosts {
		if i != own {
			cfg.Peers = append(cfg.Peers, seats.URLOf(p.Host.Address))
		}
	}
	if r.start {
		cfg.Founding = &seat.Founding{Seat: hosts[own].Name}
		cfg.Founding.Start, cfg.Founding.Files = service.Start()
	}
	return nil
}

// partyFiles replaces each directory by its party files. So a container's command line, which its evidence covers,
// does not depend on the parties.
func partyFiles(arguments []string) []string {
	var files []string
	for _, argument := range arguments {
		entries, err := os.ReadDir(argument)
		if err != nil { // it is a file, or reading it says what is wrong
			files = append(files, argument)
		}
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), "_party.json") {
				files = append(files, filepath.Join(argument, e.Name()))
			}
		}
	}
	return files
}

func (r *running) machine() (*local.Machine, error) {
	binary, err := findNode(r.binary)
	if err != nil {
		return nil, hint.Add(err, "pass the node's binary with --node")
	}
	m := &local.Machine{Binary: binary, Virtual: r.virtual, LogLevel: r.logLevel, Output: command.Unwrapped(r.env.Stdout)}
	if !r.virtual {
		err = m.Seal()
	}
	if err != nil {
		return nil, err
	}
	return m, m.CheckRelease()
}

func (r *running) configure(cmd *cobra.Command, m *local.Machine) error {
	_, err := logfmt.ParseLevel(r.logLevel)
	if err != nil {
		return command.Usagef(cmd, "--log-level: %w", err)
	}
	m.Addresses, err = local.NewAddresses(r.address, r.nodesAddress, r.bind)
	if err != nil {
		return command.Usagef(cmd, "%w", err)
	}
	m.Dir, err = filepath.Abs(r.dir)
	if err != nil {
		return err
	}
	if r.settings == "" {
		return m.Check()
	}
	text, err := r.read(r.settings)
	if err == nil {
		m.Settings, err = local.ParseSettings(text)
	}
	if err == nil {
		err = m.Check()
	}
	if err != nil {
		return fmt.Errorf("--config %s: %w", r.settings, err)
	}
	return nil
}

// findNode returns an absolute path, because each node runs in a directory of its own.
func findNode(given string) (string, error) {
	const name = "synod-node"
	candidates := []string{given}
	if given == "" {
		self, _ := os.Executable() // PATH is left
		candidates = []string{filepath.Join(filepath.Dir(self), name), name}
	} else if filepath.Base(given) == given {
		candidates = []string{"./" + given, given}
	}
	var err error
	for _, candidate := range candidates {
		var path string
		path, err = exec.LookPath(candidate)
		if err == nil {
			return filepath.Abs(path)
		}
	}
	return "", fmt.Errorf("find the node's binary: %w", err)
}
