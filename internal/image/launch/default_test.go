package launch

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/node/config"
)

// serverTypes returns the types of the endorsements servers that a document gives its node, in their order.
func serverTypes(document []byte) []string {
	node := testkit.Must(Merge(document, []byte("{"+joinCommand+"}"), Options{}))
	var types []string
	for _, server := range testkit.Must(config.Parse(node.Config)).Attestation.EndorsementsServers {
		types = append(types, server.Type)
	}
	return types
}

func TestDefaultAsksTHIMLast(t *testing.T) {
	got, want := serverTypes(Default()), []string{"AMD", "Azure", "THIM"}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Members have allowed this document by its digest, and a newer image may run with it. Release 0.5.0 has the same.
func TestDocumentOfRelease040KeepsItsServers(t *testing.T) {
	const released = "49f6b3e845fd0086699b21fc8341692f0167b12662e929482f5d966f1dad8b2a"
	document := testkit.Must(os.ReadFile("testdata/release-0.4.0/launch.json"))
	digest := fmt.Sprintf("%x", sha256.Sum256(document))
	got := serverTypes(document)
	if digest != released || !slices.Equal(got, []string{"AMD", "Azure"}) {
		t.Errorf("got the servers %v, and the digest %s", got, digest)
	}
}
