package records

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/store/wholefile"
	"synod/internal/verify/anchors"
	"synod/internal/verify/signing"
)

// SawProposal remembers what a proposal does to the members, as the user has first written or read it.
// A ballot names only an ID. So a service could show a harmless text for the review, and another for
// the signature. The error says that it has done so.
//
// Commands that only read must work without a directory for state, so a failure to save is no error.
func SawProposal(getenv func(string) string, id string, body []byte) error {
	state := anchors.StateDir(getenv)
	if state == "" {
		return nil
	}
	digest, err := signing.ActionsDigest(body)
	if err != nil {
		return err
	}
	file := filepath.Join(state, "proposals", sha256hex.Sum([]byte(strings.ToLower(id))))
	first, err := os.ReadFile(file) //nolint:gosec // the name is a digest
	if err == nil && string(first) != digest {
		return fmt.Errorf("the service has shown you two different texts of proposal %s: tell the other members", id)
	}
	if err != nil {
		_ = makeDir(filepath.Dir(file))
		_ = wholefile.Write(file, []byte(digest), 0o600)
	}
	return nil
}
