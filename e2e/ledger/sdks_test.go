//go:build e2e

package ledger

import (
	"strconv"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

type program struct{ command, env []string }

func python(sdk, file string) program {
	return program{
		[]string{testkit.Repo(".venv/bin/python"), "-B", testkit.Repo("e2e/ledger/python/" + file)},
		[]string{"PYTHONPATH=" + testkit.Repo(".cache/ledger-"+sdk)},
	}
}

func javaScript(story string) program {
	return program{[]string{"node", testkit.Repo("e2e/ledger/js/node_modules/.story/story.js"), story}, []string{"NODE_EXTRA_CA_CERTS=ca.pem"}}
}

func java(story string) program {
	classes := testkit.Repo(".cache/ledger-java")
	// The optimizing compiler would cost more time than it saves.
	return program{[]string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes + ":" + classes + "/*", "Story", story}, nil}
}

func TestSDKs(t *testing.T) {
	t.Parallel()
	l := newLedger(t)
	for name, p := range map[string]program{
		"Python":         python("stable", "story.py"),
		"Python preview": python("preview", "preview.py"),
		"JavaScript":     javaScript("all"),
		"Java":           java("all"),
	} {
		t.Run(name, func(t *testing.T) { l.run(t, p, l.URL, l.Others[0].URL) })
	}

	// It takes two recoveries for the order of a receipt's endorsements to matter. The first service has the default
	// curve. The second is on P-384, and the third keeps that.
	t.Run("recoveries", func(t *testing.T) {
		flags, curves := []string{1: "secp384r1", 2: ""}, []identity.Curve{identity.Secp256r1, identity.Secp384r1, identity.Secp384r1}
		for recoveries, sdk := range []string{"stable", "preview", "stable"} {
			if recoveries > 0 {
				l.Stop()
				l.start(t, 1, "--recover", "--ledger-dir", l.Ledger, "--common-dir", l.Dir, "--curve", flags[recoveries])
			}
			curve := identity.CurveOf([]byte(harness.ReadText(t, l.ServiceCert)))
			if curve != curves[recoveries] {
				t.Errorf("after %d recoveries: got a service on %s, want %s", recoveries, curve, curves[recoveries])
			}
			l.run(t, python(sdk, "recovered.py"), l.URL, strconv.Itoa(recoveries))
		}
	})
}

func TestDocsQuoteThePrograms(t *testing.T) {
	page := harness.ReadText(t, testkit.Repo("docs/ledger/administer.md"))
	for language, file := range map[string]string{"python": "python/story.py", "ts": "js/story.ts", "java": "java/Story.java"} {
		code := harness.ReadText(t, file)
		blocks := harness.CodeBlocks(page, language)
		if len(blocks) == 0 {
			t.Errorf("the page quotes nothing of %s", file)
		}
		for _, block := range blocks {
			for line := range strings.Lines(block) {
				if !strings.Contains(code, line) {
					t.Errorf("%s lacks this line of the page: %s", file, line)
				}
			}
		}
	}
}
