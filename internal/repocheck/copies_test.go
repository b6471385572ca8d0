package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sharedRules are short enough to be written again by accident, and their copies drift apart.
var sharedRules = []struct {
	use     string
	pattern string   // finds a copy
	example string   // a copy that the pattern must find
	except  []string // the rule's own place, and code that differs for a reason; below internal/
}{
	{
		use:     "backoff.Pause or backoff.Next",
		pattern: `(?:[pP]ause|[wW]ait|[dD]elay|[rR]etry)\w* ?(?:<<|\*= 2\b)|min\((?:max\()?2\*[\w.]*(?:[pP]ause|[wW]ait|[dD]elay)`,
		example: "pause = min(2*pause, pauseMax)",
	},
	{
		use:     "ctxtime.Sleep",
		pattern: `func (?:[sS]leep|pause)\(ctx context.Context, \w+ time.Duration\)`,
		example: "func sleep(ctx context.Context, d time.Duration) {",
		except:  []string{"base/ctxtime/"},
	},
	{
		use:     "package printable",
		pattern: `unicode\.IsPrint\b`,
		example: "if unicode.IsPrint(r) {",
		except:  []string{"base/printable/"},
	},
	{
		use:     "trusted.Fingerprint",
		pattern: `Sum(?:256)?\([\w.]+\.RawSubjectPublicKeyInfo\)`,
		example: "sha256hex.Sum(cert.RawSubjectPublicKeyInfo)",
		except: []string{
			"crypto/trusted/",
			"crypto/attest/",  // the roots of AMD and Intel are no services
			"store/userkeys/", // nor are users
		},
	},
	{
		use:     "identity.ParseCertPEM, or textfile.Certificate for a user's file",
		pattern: `x509\.ParseCertificate\(\w+\.Bytes\)`,
		example: "x509.ParseCertificate(block.Bytes)",
		except: []string{
			"base/textfile/",
			"crypto/trusted/list.go", // has types of blocks of its own
			"managed/azure/input.go", // wants exactly one block, and names each fault of a request
			// These two decide which certificate a member's row means. ParseCertPEM also takes an indented
			// first block, so it could give a row in an existing ledger another meaning.
			"script/js/converter.go",
			"node/auth/cose.go",
		},
	},
	{
		use:     "transport.Pinned, or transport.UnverifiedNode",
		pattern: `InsecureSkipVerify(?::| =) +true`,
		example: "&tls.Config{InsecureSkipVerify: true}",
		except: []string{
			"net/transport/",
			"node/tee/revocation.go", // fetches only what AMD or Intel have signed
			// These verify the peer themselves, in VerifyConnection.
			"consensus/peer/trust.go",
			"image/clock/server.go",
			"managed/portal/caller/call.go",
			"node/join/join_client.go",
			"node/oidc/fetch.go",
		},
	},
}

func TestSharedRulesHaveNoCopies(t *testing.T) {
	code := map[string]string{}
	sources(t, func(name, text string) {
		ships := strings.HasPrefix(name, "internal/") || strings.HasPrefix(name, "client/")
		if ships && strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
			code[name] = text
		}
	})
	for _, shared := range sharedRules {
		pattern := regexp.MustCompile(shared.pattern)
		if !pattern.MatchString(shared.example) {
			t.Errorf("the pattern for %s does not find %q", shared.use, shared.example)
		}
		for name, text := range code {
			if slices.ContainsFunc(shared.except, func(place string) bool { return strings.HasPrefix(name, "internal/"+place) }) {
				continue
			}
			if found := pattern.FindString(text); found != "" {
				t.Errorf("%s has %q: use %s", name, found, shared.use)
			}
		}
	}
}
