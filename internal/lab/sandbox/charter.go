package sandbox

import (
	"context"
	"fmt"

	"synod/internal/consortium/signing"
	"synod/internal/lab/launcher"
	"synod/internal/member/activation"
	"synod/internal/member/records"
	"synod/internal/node/config"
	"synod/internal/store/wholefile"
)

const (
	charterFile = "charter.json"
	trustFile   = "trust.json"
)

// writeCharter writes the charter of the configuration with which the first node was started, and returns it.
func (s *sandbox) writeCharter() ([]byte, error) {
	cfg, err := config.Load(s.path(launcher.ConfigFile), 0)
	if err != nil {
		return nil, err
	}
	made, err := activation.CharterOf(cfg, activation.In(s.dir))
	if err != nil {
		return nil, fmt.Errorf("make the charter: %w", err)
	}
	made.Name = "sandbox"
	text, err := made.Encode()
	if err != nil {
		return nil, fmt.Errorf("make the charter: %w", err)
	}
	return text, wholefile.Write(s.path(charterFile), text, 0o644)
}

// writeTrustFile writes the trust file of the open service. After a recovery, it replaces that of the lost one.
func (r *service) writeTrustFile(ctx context.Context) error {
	file, err := records.TrustFile(ctx, r.members.Client, nil)
	if reason := signing.ReasonOf(err); reason == signing.ReasonNotMember || reason == signing.ReasonUnsupported {
		return nil // all members are operators, or the node is of CCF
	}
	if err != nil {
		return err
	}
	text, err := file.Policy.Encode()
	if err != nil {
		return err
	}
	if err := wholefile.Write(r.s.path(trustFile), text, 0o644); err != nil {
		return err
	}
	r.trustFile = r.s.path(trustFile)
	return nil
}
