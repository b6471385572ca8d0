package oldest

import (
	"os"
	"regexp"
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

func TestExactlyTheReleasesOfSecurityMDHaveAnAdvisory(t *testing.T) {
	page, err := os.ReadFile("../../../SECURITY.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := regexp.MustCompile(`\n\| ([\d.]+)[^|]* \| ([\d.]+) \| \[`).FindStringSubmatch(string(page))
	if newest == nil || !HasAdvisory("synod-"+newest[1]) || newest[2] != Fixed || HasAdvisory("synod-"+Fixed) || HasAdvisory("ccf-0.5.0") {
		t.Errorf("the first row of advisories is %q, want one that %s fixes", newest, Fixed)
	}
}
