//go:build linux

package local

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/lab/testkit"
)

func TestAnInstalledBinaryThatIsTooOldIsRefused(t *testing.T) {
	for _, virtual := range []bool{true, false} {
		m := newMachine(t, virtual)
		installRelease(t, m, "old", "synod-0.5.0")
		sealScript(t, m)
		err := m.CheckRelease()
		if !errors.As(err, new(*oldest.Error)) {
			t.Fatalf("virtual: %t: got %v, want a refusal", virtual, err)
		}
		want(t, hint.Of(err), "install the node's binary of this release")

		install(t, m, "present")
		sealScript(t, m)
		testkit.NoError(t, m.CheckRelease())
	}
}

func TestAnOldBinaryThatIsInstalledLaterNeverRuns(t *testing.T) {
	m := newMachine(t, true)
	present := install(t, m, "present")
	want(t, ran(t, m, present), "present")
	old := installRelease(t, m, "old", "synod-0.5.0")
	want(t, ran(t, m, old, present), "present")
	_, err := m.Code([]string{old})
	if !errors.As(err, new(*oldest.Error)) {
		t.Errorf("got %v, want a refusal", err)
	}
}

// Members have allowed only the binary that the seat's directory has a copy of.
func TestTheInstalledBinaryRecoversTheFilesOfAnEarlierRelease(t *testing.T) {
	m := newMachine(t, true)
	old := installRelease(t, m, "old", "synod-0.5.0")
	testkit.NoError(t, os.Mkdir(filepath.Join(m.Dir, codeDir), 0o700))
	testkit.NoError(t, os.Rename(m.Binary, filepath.Join(m.Dir, codeDir, old)))
	install(t, m, "present")
	want(t, ran(t, m, old), "present")
}
