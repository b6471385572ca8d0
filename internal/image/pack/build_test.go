package pack

import (
	"os"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// The test's own binary stands for the init of release 0.3.0: a Go program without a client for NTS.
func TestInitWithoutNTSGetsADocumentWithoutTime(t *testing.T) {
	init := testkit.Must(os.ReadFile(testkit.Must(os.Executable())))
	document := string(defaultDocument(init))
	if strings.Contains(document, `"time"`) {
		t.Errorf("got %s, which that init would refuse", document)
	}
}
