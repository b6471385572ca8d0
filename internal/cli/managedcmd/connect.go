package managedcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/login"
)

// tokenUse says whether a connection may have the user's token.
type tokenUse bool

const (
	withToken tokenUse = true
	// withoutToken is for an address that somebody else may have chosen, such as that of an invitation.
	withoutToken tokenUse = false
)

// connect returns a client of the managed service. All commands get theirs here.
func (n *control) connect(use tokenUse) (*armclient.Client, error) {
	cfg, err := n.connection(use)
	if err != nil {
		return nil, err
	}
	cfg.BeforeChange = func(ctx context.Context, cl *armclient.Client) error { return refuseOldServer(ctx, cl, use) }
	return armclient.Dial(cfg)
}

// connection decides which address a command calls, which CAs it accepts there, and which token it sends.
func (n *control) connection(use tokenUse) (armclient.Config, error) {
	cfg := armclient.Config{URL: n.address(), APIVersion: azure.OwnVersion, Role: roleFor(n.cmd)}
	cfg.Warn = func(text string) { command.Warn(n.env, "the server says: %.300s", text) }
	var err error
	var localToken string
	if use == withToken {
		localToken, err = n.chooseToken(&cfg)
	} else {
		cfg.Origin = strings.TrimSuffix(cfg.URL, "/")
	}
	if err != nil {
		return cfg, err
	}
	cfg.Authority, err = n.namedCA()
	if err != nil {
		return cfg, err
	}
	if cfg.Authority == nil {
		err = n.trustByDefault(&cfg, localToken)
		return cfg, err
	}
	if n.meansLocalServer(cfg) {
		cfg.Token = cmp.Or(cfg.Token, localToken)
	}
	return cfg, nil
}

// meansLocalServer reports whether a server whose CA the user has named may get the token of the data directory.
// Somebody who calls the company's server from a directory with a trial's synod-server has not chosen to send that token.
func (n *control) meansLocalServer(cfg armclient.Config) bool {
	if n.data != command.DefaultServerData || armclient.IsLoopback(cfg.URL) {
		return true
	}
	info, err := armclient.ReadInfo(n.data)
	if err == nil && armclient.Origin(info.URL) == armclient.Origin(cfg.URL) {
		return true
	}
	ownCA, err := textfile.ReadPEM(filepath.Join(n.data, "ca.pem"))
	return err == nil && bytes.Equal(bytes.TrimSpace(ownCA), bytes.TrimSpace(cfg.Authority))
}

// namedCA returns the CA that the user has named for the server, now or for synod login, or nil.
func (n *control) namedCA() ([]byte, error) {
	if n.ca != "" {
		text, err := textfile.ReadPEM(n.ca)
		if err != nil {
			return nil, unreadCA(err)
		}
		return append([]byte{}, text...), nil // an empty file must not stand for the system's CAs
	}
	session, err := login.Open(n.env.State()).Read(n.address())
	if err == nil && session.Authority != "" {
		return []byte(session.Authority), nil
	}
	return nil, nil
}

// chooseToken sets the token that the user has passed, or else the sign-in of synod login for this server.
// If there is neither, it returns the token of the data directory, or "".
func (n *control) chooseToken(cfg *armclient.Config) (localToken string, err error) {
	cfg.Token = n.env.Getenv("SYNOD_TOKEN")
	if cfg.Token != "" {
		return "", nil
	}
	if n.tokenFile != "" {
		cfg.Token, err = readToken(n.tokenFile)
		return "", err
	}
	server, sessions := cfg.URL, login.Open(n.env.State())
	_, err = sessions.Read(server)
	if err == nil {
		cfg.CurrentToken = func(ctx context.Context, refused string) (string, error) { return sessions.Token(ctx, server, refused) }
	}
	if !errors.Is(err, login.ErrNone) {
		return "", err
	}
	localToken, err = readToken(filepath.Join(n.data, "token"))
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return localToken, err
}

// noteCredential says with which credential the next command calls the server.
func (n *control) noteCredential() {
	cfg, err := n.connection(withToken)
	switch {
	case n.env.Getenv("SYNOD_TOKEN") != "":
		command.Warn(n.env, "commands use SYNOD_TOKEN, and no sign-in. To end that, run: unset SYNOD_TOKEN")
	case n.tokenFile != "":
		command.Warn(n.env, "commands use the token in %s, and no sign-in", n.tokenFile)
	case err == nil && cfg.Token != "" && cfg.CurrentToken == nil:
		command.Warn(n.env, "commands now use the token in %s, which allows everything", filepath.Join(n.data, "token"))
	case cfg.CurrentToken != nil:
		command.Note(n.env, "commands for this server now use this sign-in")
	default:
		command.Note(n.env, "commands now have no credential for this server")
	}
}

func readToken(file string) (string, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// trustByDefault chooses the CAs if the user has named none. The data directory may belong to another server
// than the one that the user calls. Its token allows everything, so a certificate from one of the system's
// CAs must not be enough to get that token.
func (n *control) trustByDefault(cfg *armclient.Config, localToken string) error {
	ownCA, err := textfile.ReadPEM(filepath.Join(n.data, "ca.pem"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return unreadCA(err)
	}
	info, notRunning := armclient.ReadInfo(n.data)
	if err != nil && notRunning != nil && n.url == "" {
		return unreadCA(err)
	}
	cfg.Authority = ownCA
	isLocalServer := notRunning == nil && (armclient.Origin(info.URL) == armclient.Origin(cfg.URL) || armclient.IsLoopback(cfg.URL))
	switch {
	case isLocalServer:
		cfg.Token = cmp.Or(cfg.Token, localToken)
		cfg.AlsoSystem = info.CA == "" || info.BehindProxy
		// The data directory has the server's CA but not the proxy's, and this machine may not even reach the proxy.
		if armclient.Origin(info.URL) == armclient.Origin(cfg.URL) && info.CA != "" {
			cfg.Direct = info.Listens
		}
		if info.Certificate != "" {
			served, _ := textfile.ReadPEM(info.Certificate) //nolint:errcheck // only the server's user may be allowed to read it
			cfg.Authority = slices.Concat(served, ownCA)
		}
	case localToken != "" && ownCA != nil: // another name of that server, which its own CA must confirm
		cfg.Token = localToken
	default:
		cfg.AlsoSystem = true
	}
	return nil
}

// needsData reports whether a connection may take its address, its CA or its token from the data directory.
func (n *control) needsData() bool {
	authority, _ := n.namedCA() //nolint:errcheck // connect reports it
	_, notSignedIn := login.Open(n.env.State()).Read(n.address())
	hasToken := n.env.Getenv("SYNOD_TOKEN") != "" || n.tokenFile != "" || notSignedIn == nil
	return n.url == "" || authority == nil || !hasToken
}

func unreadCA(err error) error {
	return hint.Add(fmt.Errorf("read the server's CA certificate: %w", err),
		"name a server on another machine with --server, and its CA with --server-ca unless this machine trusts that CA. "+
			"For a server on this machine, pass its data directory with --data. If no server runs yet, start `synod server` in another terminal")
}

// address is where the server is: what a flag says, or the server that runs on the
// data directory, or the default.
func (n *control) address() string {
	if n.url != "" {
		return n.url
	}
	if info, err := armclient.ReadInfo(n.data); err == nil && info.URL != "" {
		return info.URL
	}
	return "https://" + armclient.DefaultListen
}
