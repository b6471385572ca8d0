package repocheck

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fencedCode   = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan     = regexp.MustCompile("`[^`\n]*`")
	markdownLink = regexp.MustCompile(`\]\(([^)\s:]+)\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation  = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	// docsPath is a page's path from the root, as in messages and comments.
	docsPath = regexp.MustCompile(`(?:^|[^\w/-]|\./)(docs/[\w/-]+\.md(?:#[\w-]+)?)`)
	// portalLink is a page's address in the portal, which has no .md.
	portalLink = regexp.MustCompile(`(?:\bdoc: '|["'](?:/portal)?/docs/)([\w/-]+)(#[\w-]+)?["']`)
)

// anchors returns the anchors that GitHub gives to the headings of a page.
func anchors(page string) []string {
	var all []string
	seen := map[string]int{}
	for _, m := range heading.FindAllStringSubmatch(fencedCode.ReplaceAllString(page, ""), -1) {
		title := strings.ToLower(markdownLink.ReplaceAllString(m[1], ""))
		anchor := strings.ReplaceAll(punctuation.ReplaceAllString(title, ""), " ", "-")
		if seen[anchor]++; seen[anchor] > 1 {
			anchor = fmt.Sprintf("%s-%d", anchor, seen[anchor]-1)
		}
		all = append(all, anchor)
	}
	return all
}

// links returns what a file links to, as paths from the root with their anchors.
func links(name, text string) []string {
	found := map[string]bool{}
	if path.Ext(name) == ".md" {
		prose := codeSpan.ReplaceAllString(fencedCode.ReplaceAllString(text, ""), "")
		for _, m := range markdownLink.FindAllStringSubmatch(prose, -1) {
			if strings.HasPrefix(m[1], "#") {
				found[name+m[1]] = true
			} else {
				found[path.Join(path.Dir(name), m[1])] = true
			}
		}
	}
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "doc") {
			continue // much faster than the expressions
		}
		for _, m := range docsPath.FindAllStringSubmatch(line, -1) {
			found[m[1]] = true
		}
		if under(name, "portal/src") {
			for _, m := range portalLink.FindAllStringSubmatch(line, -1) {
				found["docs/"+m[1]+".md"+m[2]] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// TestLinksResolve covers Markdown files, messages and comments in code, and the portal.
func TestLinksResolve(t *testing.T) {
	headings, count := map[string][]string{}, map[string]int{}
	sources(t, func(name, text string) {
		if name == "internal/repocheck/links_test.go" {
			return
		}
		for _, link := range links(name, text) {
			count[path.Ext(name)]++
			file, anchor, _ := strings.Cut(link, "#")
			if _, err := os.Stat(inRepo(file)); err != nil {
				t.Errorf("%s links to %s, which does not exist", name, file)
				continue
			}
			if anchor == "" || path.Ext(file) != ".md" {
				continue
			}
			if headings[file] == nil {
				headings[file] = anchors(readText(t, file))
			}
			if !slices.Contains(headings[file], anchor) {
				t.Errorf("%s links to %s, but that page has no such heading", name, link)
			}
		}
	})
	for _, kind := range []string{".md", ".go", ".ts"} {
		if count[kind] < 10 {
			t.Errorf("found %d links in %s files, want at least 10", count[kind], kind)
		}
	}
}

func TestEachFormOfLinkIsFound(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"docs/a/b.md", "[1](../c.md#x) [2](#y) [3](https://example.com/docs/d.md) `[4](code)`", "docs/a/b.md#y docs/c.md#x"},
		{"a.go", `errors.New("see docs/a/b.md#x") // ../../docs/c.md.`, "docs/a/b.md#x docs/c.md"},
		{"portal/src/a.tsx", `{ doc: 'a/b#x' } <a href="/portal/docs/c">`, "docs/a/b.md#x docs/c.md"},
	} {
		if got := strings.Join(links(c.name, c.text), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// TestIndexListsEachPage wants each page in the index, or in the list of a group that the index links to.
func TestIndexListsEachPage(t *testing.T) {
	listed := links("docs/index.md", readText(t, "docs/index.md"))
	for _, group := range []string{"docs/reference/README.md", "docs/security/README.md", "CONTRIBUTING.md"} {
		if !slices.Contains(listed, group) {
			t.Errorf("docs/index.md does not link to %s", group)
		}
		for _, link := range links(group, readText(t, group)) {
			page, _, _ := strings.Cut(link, "#")
			listed = append(listed, page)
		}
	}
	pages, err := fs.Glob(os.DirFS(inRepo(".")), "docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		if !slices.Contains(listed, page) {
			t.Errorf("neither docs/index.md nor the list of a group has %s", page)
		}
	}
}
