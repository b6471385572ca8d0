package oldest

import (
	"strings"
	"testing"

	"synod/internal/base/hint"
)

func TestOnlyEarlierReleasesOfSynodAreRefused(t *testing.T) {
	for version, refused := range map[string]bool{
		"synod-0.1.0": true, "synod-0.5.0": true, "synod-0.5.12-rc1": true,
		"synod-0.6.0": false, "synod-0.7.0": false, "synod-0.10.0": false, "synod-1.0.0": false,
		"ccf-5.0.0": false, "ccf-0.5.0": false, "0.5.0": false, "synod-test": false, "": false,
	} {
		err := Check("the node", version)
		if (err != nil) != refused {
			t.Errorf("%q: got %v, want refused: %v", version, err, refused)
		}
	}
}

func TestRefusalNamesTheProgramAndWhatToDo(t *testing.T) {
	err := Check("the node", "synod-0.5.0\x1b[2J")
	want := `the node runs "synod-0.5.0\x1b[2J", and this release works only with Synod 0.6.0 or newer`
	if err == nil || err.Error() != want {
		t.Fatalf("got %v, want %s", err, want)
	}
	if advice := hint.Of(err); !strings.Contains(advice, "upgrade the service to 0.6.0") {
		t.Errorf("got the hint %q, want the upgrade", advice)
	}
}
