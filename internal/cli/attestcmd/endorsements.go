package attestcmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/managed/armclient"
	"synod/internal/net/transport"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

const (
	amdServer     = "kdsintf.amd.com"
	intelServer   = "api.trustedservices.intel.com"
	intelRootList = "https://certificates.trustedservices.intel.com/IntelSGXRootCA.der"
	// fetchRetries lets each of the two requests to AMD meet its rate limit once.
	fetchRetries = 2
)

// examples/key-broker/src/evidence.ts makes these names.
var (
	chipName   = regexp.MustCompile(`^snp-([0-9a-f]{6})-([0-9a-f]{128})-([0-9a-f]{16})$`)
	familyName = regexp.MustCompile(`^tdx-([0-9a-f]{12})-(platform|processor)$`)
	serverName = regexp.MustCompile(`^([\w.-]+|\[[0-9a-fA-F:]+\])(:\d+)?$`)
)

// endorsementsSource is the server that has a maker's endorsements.
type endorsementsSource struct {
	server, ca string // "" for the maker's own server, and for the CAs of this machine
	early      bool
}

func newAttestEndorsements(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "endorsements NAME",
		Short: "Fetch a chip's certificates from AMD, or collateral from Intel",
		Long: `Fetches what the maker says about a workload's machine, and writes it to the file
NAME. The template key-broker needs that file to verify the machine's evidence,
and has NAME in its refusal: snp-CPU-CHIP-TCB or tdx-FMSPC-AUTHORITY.

The command checks that AMD's certificates lead to AMD's root, and are those of
the chip and its firmware. Intel's collateral can be verified only with a quote,
which the broker does at each use. Collateral expires after 30 days.`,
		Example: "  synod attest endorsements tdx-00806f050000-platform",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	var source endorsementsSource
	f := c.Flags()
	f.StringVar(&source.server, "server", "", "`host[:port]` of a cache with AMD's or Intel's API (default: "+amdServer+" or "+intelServer+")")
	f.StringVar(&source.ca, "server-ca", "", "`file` with the server's CA certificate, PEM, unless this machine trusts that CA")
	f.BoolVar(&source.early, "early", false, "get Intel's newest evaluation, which rates firmware as out of date as soon as there is a fix")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		name := a[0]
		if !chipName.MatchString(name) && !familyName.MatchString(name) {
			return command.Usagef(cmd, "%q is neither snp-CPU-CHIP-TCB nor tdx-FMSPC-AUTHORITY: copy the name from the broker's refusal", name)
		}
		source.server = strings.TrimSuffix(strings.TrimPrefix(source.server, "https://"), "/")
		if cmd.Flags().Changed("server") && !serverName.MatchString(source.server) {
			return command.Usagef(cmd, "--server is %q, want HOST or HOST:PORT", source.server)
		}
		content, err := source.fetch(cmd.Context(), env.Roots, name)
		if err != nil {
			return hint.Add(fmt.Errorf("fetch the endorsements: %w", err), "check the name and the server. A cache with a CA of its own needs --server-ca")
		}
		err = command.WriteFile(name, content)
		if err != nil {
			return err
		}
		return p.Line(map[string]string{"file": name}, "wrote %s", name)
	}
	return c
}

func (s endorsementsSource) fetch(ctx context.Context, simulated snp.Roots, name string) ([]byte, error) {
	settings, err := s.tlsConfig()
	if err != nil {
		return nil, err
	}
	web := transport.New(settings)
	defer web.CloseIdleConnections()
	machine := tee.Machine{Web: web, Roots: simulated}
	family := familyName.FindStringSubmatch(name)
	if family != nil {
		return machine.FetchCollateral(ctx, s.ofIntel(), tdx.Subject{Family: family[1], Authority: family[2]})
	}
	chip := chipName.FindStringSubmatch(name)
	id, _ := hex.DecodeString(chip[1] + chip[2]) // the pattern has only digits
	subject, err := snp.Subject([3]byte(id), [64]byte(id[3:]), chip[3])
	if err != nil {
		return nil, err
	}
	server := config.EndorsementsServer{Type: config.EndorsementsAMD, URL: cmp.Or(s.server, amdServer), RetriesMax: fetchRetries}
	return machine.FetchCertificates(ctx, server, subject)
}

func (s endorsementsSource) ofIntel() config.CollateralServer {
	server := config.CollateralServer{URL: s.server, RetriesMax: fetchRetries}
	if s.server == "" || s.server == intelServer { // only a cache has the root's list itself
		server.URL = intelServer
		server.RootCRLURL = intelRootList
	}
	if s.early {
		server.Update = config.CollateralEarly
	}
	return server
}

// tlsConfig verifies the server, unlike a node's. A node has a quote with which it verifies the collateral at once.
func (s endorsementsSource) tlsConfig() (*tls.Config, error) {
	if s.ca == "" {
		return armclient.TLS(nil, true)
	}
	text, err := textfile.ReadPEM(s.ca)
	if err != nil {
		return nil, fmt.Errorf("--server-ca: %w", err)
	}
	return armclient.TLS(append([]byte{}, text...), false) // an empty file must not stand for this machine's CAs
}
