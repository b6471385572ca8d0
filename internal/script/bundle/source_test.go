package bundle

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/script/appsource"
)

var project = "-- app.json --\n" + manifest("a.js", "f") + `
-- src/a.ts --
/*! kept
 */
import { n } from "pkg";
import { used } from "../config.json";
import page from "../web/main.ts?browser";
export const f = () => n + used + page;
-- web/main.ts --
import { n } from "pkg";
alert(n);
-- src/unused.ts --
SECRET
-- .env --
SECRET
-- config.json --
{"used": 1, "password": "SECRET"}
-- package.json --
{"type": "module", "repository": "https://SECRET@git.example"}
-- tsconfig.json --
{"extends": "./base.json"}
-- base.json --
{}
-- node_modules/pkg/package.json --
{"version": "1.2.3"}
-- node_modules/pkg/index.js --
export const n = Date.now();
`

func withSource(t *testing.T, dir string) (*appsource.Source, string) {
	t.Helper()
	res, err := Build(dir)
	testkit.NoError(t, err)
	s, err := res.AttachSource(t.Context(), "v")
	testkit.NoError(t, err)
	text, err := res.Bundle.Encode()
	testkit.NoError(t, err)
	if strings.Contains(string(text), "SECRET") || strings.Contains(string(text), t.Name()) {
		t.Errorf("the bundle has a secret or a local path: %s", text)
	}
	return s, string(text)
}

func TestSourceHasOnlyInputs(t *testing.T) {
	s, _ := withSource(t, unpack(t, project))
	got := fmt.Sprint(sortedKeys(s.Files), sortedKeys(s.Dependencies), s.Dependencies["package pkg"][:6], s.Describe())
	if want := "[app.json src/a.ts web/main.ts] [base.json config.json package pkg package.json tsconfig.json]1.2.3 no git commit"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	dir := unpack(t, "-- app/app.json --\n"+manifest("a.js", "f")+"\n-- app/src/a.ts --\nexport { f } from '../../b'\n-- b.ts --\nexport const f = 1 // SECRET\n")
	if s, _ := withSource(t, filepath.Join(dir, "app")); s != nil {
		t.Errorf("a file outside the project is published: %v", s.Files)
	}
}

func TestSourceFollowsNoLinkOutOfTheProject(t *testing.T) {
	root := unpack(t, "-- app/app.json --\n"+manifest("a.js", "f")+"\n-- app/src/a.ts --\nexport { f } from 'b.ts'\n-- b.ts --\nexport const f = 1 // SECRET\n")
	testkit.NoError(t, os.Symlink("../../b.ts", filepath.Join(root, "app", "src", "b.ts")))
	if s, _ := withSource(t, filepath.Join(root, "app")); s != nil {
		t.Errorf("a file outside the project is published: %v", s.Files)
	}
}

// With the same files, other code runs if an import leads elsewhere.
func TestSourceStatesWhereImportsLead(t *testing.T) {
	for _, main := range []string{"./b", "./b?browser"} {
		for _, by := range []string{"link", "package.json"} {
			dir := unpack(t, "-- app.json --\n"+manifest("a.js", "f")+`
-- src/a.ts --
export { default as f } from "`+main+`";
-- src/b.ts --
import "./strict.js";
import "./lax";
export { default } from "./policy";
-- src/strict.ts --
export default () => false;
-- src/lax/index.ts --
export default () => true;
-- src/policy/package.json --
{"main": "../strict.ts"}
`)
			want := "map[import ./policy in src/b.ts:src/strict.ts]"
			if by == "link" {
				testkit.NoError(t, os.Symlink("lax/index.ts", filepath.Join(dir, "src", "policy.ts")))
				want = "map[import ./policy in src/b.ts:src/lax/index.ts]"
			}
			if s, _ := withSource(t, dir); fmt.Sprint(s.Dependencies) != want {
				t.Errorf("%s, by a %s: got %v, want %s", main, by, s.Dependencies, want)
			}
		}
	}
}

func TestSourceIsReproducible(t *testing.T) {
	dir := unpack(t, project)
	_, want := withSource(t, dir)
	windows := unpack(t, strings.ReplaceAll(strings.ReplaceAll(project, "\n", "\r\n"), " --\r\n", " --\n\ufeff"))
	linked := unpack(t, project[:strings.Index(project, "-- node_modules")])
	testkit.NoError(t, os.Symlink(filepath.Join(dir, "node_modules"), filepath.Join(linked, "node_modules")))
	for name, other := range map[string]string{"BOM and CRLF": windows, "linked packages": linked} {
		if _, got := withSource(t, other); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestSourceNamesItsCommit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	root := unpack(t, strings.ReplaceAll("\n"+project, "\n-- ", "\n-- app/")+"-- .gitattributes --\n* filter=f\n")
	dir := filepath.Join(root, "app")
	git := func(args string) string {
		out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", root}, strings.Fields(args)...)...).Output()
		testkit.NoError(t, err)
		return strings.TrimSpace(string(out))
	}
	states := func(want string) {
		t.Helper()
		if s, _ := withSource(t, dir); s.Describe() != want {
			t.Errorf("got %s, want %s", s.Describe(), want)
		}
	}
	git("init")
	git("remote add origin https://me:SECRET@git.example/a.git")
	states("no git commit")
	git("add .")
	git("-c user.name=a -c user.email=a@a.example commit --no-gpg-sign -m a")
	clean := "commit " + git("rev-parse HEAD") + " of https://git.example/a.git, directory app"
	git("config core.fsmonitor >ran")
	git("config filter.f.clean >ran")
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, ".env"), nil, 0o600))
	states(clean)
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "web", "main.ts"), nil, 0o600))
	states(clean + ", with uncommitted changes")
	testkit.NoError(t, os.WriteFile(filepath.Join(root, ".gitignore"), []byte("*.ts"), 0o600))
	states(clean + ", with uncommitted changes") // the commit has them
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "web", "main.ts"), []byte("import './local'"), 0o600))
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "web", "local.ts"), []byte("// SECRET"), 0o600))
	if s, _ := withSource(t, dir); s != nil {
		t.Error("a file that git ignores is published")
	}
	if _, err := os.Stat(filepath.Join(root, "ran")); err == nil {
		t.Error("a command of the checkout was run")
	}
}

func TestPublicAddress(t *testing.T) {
	for remote, want := range map[string]string{
		"https://token@git.example/a?token=x#y": "https://git.example/a",
		"git@git.example:team/a.git":            "ssh://git.example/team/a.git",
		"ssh://me:word@git.example:22/a":        "ssh://git.example:22/a",
		"https://me:12/34@git.example/a":        "",
		"/home/me/a":                            "", "../a": "", `C:\Users\me`: "", "C:/me": "", "file:///home/me": "", "ext::ssh -i key": "",
	} {
		if got := publicAddress(remote); got != want {
			t.Errorf("%s: got %q, want %q", remote, got, want)
		}
	}
}
