package appcmd

import (
	"strings"
	"testing"

	"synod/internal/script/appsource"
)

// The source of a bundle includes synod:db, so another release also gives another digest.
func TestAnotherReleaseIsNamedBeforeTheProposerIsBlamed(t *testing.T) {
	stated, own := new(appsource.Source), new(appsource.Source)
	stated.Digest, stated.Synod = "018550bb", "0.6.0"
	own.Digest, own.Synod = "401306ec", "0.7.0"
	if got := advice(stated, own); !strings.Contains(got, "verify with that release") {
		t.Errorf("for another release, got %q", got)
	}
	stated.Synod = own.Synod
	if got := advice(stated, own); !strings.Contains(got, "files that no commit has") {
		t.Errorf("for this release, got %q", got)
	}
}
