package launch

import (
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func withTime(value string) []byte {
	return regexp.MustCompile(`"time": .*,`).ReplaceAllLiteral(Default(), []byte(`"time": `+value+`,`))
}

func TestOnlyTheDocumentNamesTimeServers(t *testing.T) {
	values := []byte("{" + joinCommand + "}")
	n, err := Merge(withTime(`{"servers": ["Time.Example.com", "10.0.0.1:04461"], "required": true}`), values, Options{})
	if err != nil || !n.Time.Required || !slices.Equal(n.Time.Servers, []string{"time.example.com:4460", "10.0.0.1:4461"}) {
		t.Fatalf("got %+v, %v", n, err)
	}
	n, err = Merge(Default(), values, Options{})
	if err != nil || len(n.Time.Servers) != 3 {
		t.Fatalf("got %+v, %v, want three servers by default", n, err)
	}
	_, err = Merge(Default(), []byte("{"+joinCommand+`, "time": {"servers": ["10.0.0.1"]}}`), Options{})
	if err == nil || !strings.Contains(err.Error(), "not one of a node's values") {
		t.Errorf("got %v, want that the host cannot name servers", err)
	}
}

// Members have allowed this document by its digest, and a newer image may run with it.
func TestDocumentOfRelease030HasNoTime(t *testing.T) {
	const released = "32974df0f4147ed21f2e11bcf0e6b93233bf7e5a7ef2a2dd447a78fc5e8ece2b"
	document := testkit.Must(os.ReadFile("testdata/release-0.3.0/launch.json"))
	digest := fmt.Sprintf("%x", sha256.Sum256(document))
	n, err := Merge(document, []byte("{"+joinCommand+"}"), Options{})
	if err != nil || n.Time != nil || digest != released {
		t.Errorf("got %+v, %v, and the digest %s", n, err, digest)
	}
}

func TestWrongTimeIsRefused(t *testing.T) {
	const damaged = `-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`
	for value, want := range map[string]string{
		`null`:                         "want an object",
		`{}`:                           "servers has 0 entries",
		`{"Servers": ["a"]}`:           `unknown key "Servers"`,
		`{"servers": "a"}`:             "want a value such as",
		`{"servers": [""]}`:            "want a name",
		`{"servers": ["a:0"]}`:         "want a name",
		`{"servers": ["[::1]"]}`:       "want a name",
		`{"servers": ["nts://a"]}`:     "want a name",
		`{"servers": ["0.0.0.0"]}`:     "want a name",
		`{"servers": ["a", "A:4460"]}`: "a:4460 twice",
		`{"servers": ["a","b","c","d","e","f","g","h","i","j"]}`: "want 1 to 9",
		`{"servers": ["a"], "roots": ""}`:                        "certificates as PEM",
		`{"servers": ["a"], "roots": null}`:                      "certificates as PEM",
		`{"servers": ["a"], "roots": "ca.pem"}`:                  "certificates as PEM",
		`{"servers": ["a"], "roots": "` + damaged + `"}`:         "damaged certificate",
	} {
		err := CheckDocument(withTime(value))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", value, err, want)
		}
	}
}
