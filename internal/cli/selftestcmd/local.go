package selftestcmd

import (
	"context"

	"synod/internal/crypto/attest"
	"synod/internal/lab/launcher"
	"synod/internal/node/tee"
)

// local runs nodes on the machine that the command runs on.
type local struct {
	attestation object // of the node's configuration
	start       func(dir string, cfg launcher.Config) (*launcher.Node, error)
}

// newLocal returns a machine that runs a node binary; "" is this one.
func newLocal(binary string) *local {
	start := func(dir string, cfg launcher.Config) (*launcher.Node, error) {
		return launcher.Start(dir, cfg, launcher.Options{Binary: binary, Log: logFile(dir)})
	}
	return &local{attestation: attestationOn(tee.Machine{}.Platform()), start: start}
}

// attestationOn returns a node's settings for a platform. A virtual node gets no server: it would
// ask for revocation lists.
func attestationOn(p attest.Platform) object {
	if p == attest.PlatformVirtual {
		return object{}
	}
	if p == attest.PlatformTDX {
		return object{"require_hardware": true, "tdx_collateral_servers": []object{{
			"url": "api.trustedservices.intel.com", "root_crl_url": "https://certificates.trustedservices.intel.com/IntelSGXRootCA.der",
		}}}
	}
	return object{"require_hardware": true, "snp_endorsements_servers": []object{{"type": "AMD", "url": "kdsintf.amd.com"}}}
}

func (l *local) boot(_ context.Context, dir string, cfg launcher.Config) (*launcher.Node, error) {
	cfg.Set("attestation", l.attestation)
	cfg.Set("output_files.sealed_ledger_secret_location", sealedDir)
	return l.start(dir, cfg)
}

func (*local) url(ctx context.Context, n *launcher.Node) (string, error) { return n.URL(ctx) }
