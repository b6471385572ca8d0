//go:build e2e

package ledger

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
)

type program struct{ command, env []string }

func python(t *testing.T, sdk, file string) program {
	t.Helper()
	return program{
		[]string{repo(t, ".venv/bin/python"), "-B", repo(t, "e2e/ledger/python/"+file)},
		[]string{"PYTHONPATH=" + repo(t, ".cache/ledger-"+sdk)},
	}
}

func TestSDKs(t *testing.T) {
	l := newLedger(t)
	classes := repo(t, ".cache/ledger-java")
	for name, p := range map[string]program{
		"Python":         python(t, "stable", "story.py"),
		"Python preview": python(t, "preview", "preview.py"),
		"JavaScript":     {[]string{"node", repo(t, "e2e/ledger/js/node_modules/.story/story.js")}, []string{"NODE_EXTRA_CA_CERTS=ca.pem"}},
		// The optimizing compiler would cost more time than it saves.
		"Java": {[]string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes + ":" + classes + "/*", "Story"}, nil},
	} {
		t.Run(name, func(t *testing.T) { l.run(t, p, l.URL, l.Others[0].URL) })
	}

	// It takes two recoveries for the order of a receipt's endorsements to matter.
	t.Run("recoveries", func(t *testing.T) {
		for recoveries, sdk := range []string{"stable", "preview", "stable"} {
			if recoveries > 0 {
				l.stop()
				l.start(t, 1, "--recover", "--ledger-dir", l.Ledger, "--common-dir", l.Common)
			}
			l.run(t, python(t, sdk, "recovered.py"), l.URL, strconv.Itoa(recoveries))
		}
	})
}

func TestDocsQuoteThePrograms(t *testing.T) {
	page := readFile(t, repo(t, "docs/ledger/sdks.md"))
	for language, file := range map[string]string{"python": "python/story.py", "ts": "js/story.ts", "java": "java/Story.java"} {
		code := readFile(t, file)
		blocks := regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(page, -1)
		if len(blocks) == 0 {
			t.Errorf("the page quotes nothing of %s", file)
		}
		for _, block := range blocks {
			for line := range strings.Lines(block[1]) {
				if !strings.Contains(code, line) {
					t.Errorf("%s lacks this line of the page: %s", file, line)
				}
			}
		}
	}
}
