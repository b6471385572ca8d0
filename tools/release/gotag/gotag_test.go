package gotag

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// sources is a small repository with what Make looks for.
var sources = map[string]string{
	"go.mod":                  "module synod\n",
	"synod.go":                "package synod\n",
	versionFile:               "package serve\n\nconst Version = \"synod-0.2.0\"\n\nvar source = \"" + versionMark + "\"\n",
	engineDir + "/.gitignore": "/*_gen.go\n/quickjs.wasm\n",
	portalDir + "/.gitignore": "/*\n!/.gitignore\n!/missing.html\n",
	webDir + "/.gitignore":    "/*\n!/.gitignore\n",
	appsDir + "/.gitignore":   "/*\n!/.gitignore\n",
	".gitattributes":          versionFile + " export-subst\nsynod.go export-ignore\n",

	"package.json":                    "{\n  \"version\": \"0.0.0\"\n}\n",
	"clients/typescript/package.json": "{\n  \"version\": \"0.0.0\"\n}\n",
	"clients/python/pyproject.toml":   "[project]\nversion = \"0.0.0\"\n",
}

var generatedFiles = map[string]string{
	engineDir + "/embed_gen.go":         "package engine\n",
	engineDir + "/quickjs.wasm":         "\x00asm\r\n",
	portalDir + "/index.html.gz":        "\x1f\x8b",
	portalDir + "/assets/index-A.js.gz": "\x1f\x8b",
	webDir + "/imports.json":            "{}",
	appsDir + "/registry.json":          "{}",
}

func write(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil { //nolint:gosec // the test's own directory
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func git(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// newClone returns a repository with one commit and generated files.
func newClone(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(home, "gitconfig"))
	write(t, home, map[string]string{"gitconfig": "[user]\n\tname = Ann\n\temail = ann@example.com\n[core]\n\tautocrlf = true\n"})
	dir := t.TempDir()
	write(t, dir, sources)
	git(t, dir, "init", "-q", "-b", "main")
	git(t, dir, "add", "-A")
	git(t, dir, "commit", "-q", "-m", "all")
	write(t, dir, generatedFiles)
	return dir
}

// setVersion commits the version that the source names.
func setVersion(t *testing.T, dir, version string) {
	t.Helper()
	write(t, dir, map[string]string{versionFile: strings.ReplaceAll(sources[versionFile], "0.2.0", version)})
	git(t, dir, "commit", "-q", "-a", "-m", "version "+version)
}

// state is everything that Make must leave as it is.
func state(t *testing.T, dir string) string {
	t.Helper()
	index, err := os.ReadFile(filepath.Join(dir, ".git", "index"))
	if err != nil {
		t.Fatal(err)
	}
	return git(t, dir, "status", "--porcelain", "--ignored", "--branch") + git(t, dir, "for-each-ref", "refs/heads") + string(index)
}

func TestMakeTagsWithoutChangingTheClone(t *testing.T) {
	dir := newClone(t)
	write(t, dir, map[string]string{"notes.txt": "not committed"})
	git(t, dir, "status") // refreshes the index
	before := state(t, dir)
	tag, err := Make(t.Context(), filepath.Join(dir, "serve"))
	if err != nil {
		t.Fatal(err)
	}
	if after := state(t, dir); after != before {
		t.Errorf("the clone changed from\n%s\nto\n%s", before, after)
	}
	if got := git(t, dir, "rev-parse", "v0.2.0"); got != tag.Commit {
		t.Errorf("the tag is on %s, want %s", got, tag.Commit)
	}
	head := git(t, dir, "rev-parse", "HEAD")
	if got := git(t, dir, "rev-parse", "v0.2.0^"); got != head {
		t.Errorf("the parent is %s, want %s", got, head)
	}
	want := "M\tclients/python/pyproject.toml\nM\tclients/typescript/package.json\n" +
		"A\t" + portalDir + "/assets/index-A.js.gz\nA\t" + portalDir + "/index.html.gz\n" + "A\t" + appsDir + "/registry.json\n" +
		"A\t" + engineDir + "/embed_gen.go\nA\t" + engineDir + "/quickjs.wasm\nA\tinternal/script/webapi/built/imports.json\nM\tpackage.json\nM\t" + versionFile
	if got := git(t, dir, "diff", "--name-status", "HEAD", "v0.2.0"); got != want {
		t.Errorf("the tag changes\n%s\nwant\n%s", got, want)
	}
	if text := git(t, dir, "show", "v0.2.0:"+versionFile); !strings.Contains(text, head+" ") {
		t.Errorf("the tag does not name its release:\n%s", text)
	}
	if text := git(t, dir, "cat-file", "blob", "v0.2.0:"+engineDir+"/quickjs.wasm"); text != "\x00asm" {
		t.Errorf("the engine is %q", text)
	}
	for _, name := range []string{"package.json", "clients/typescript/package.json", "clients/python/pyproject.toml"} {
		if got, want := git(t, dir, "show", "v0.2.0:"+name)+"\n", strings.Replace(sources[name], "0.0.0", "0.2.0", 1); got != want {
			t.Errorf("%s in the tag is %q, want %q", name, got, want)
		}
	}
	git(t, dir, "fsck", "--strict")

	t.Run("again", func(t *testing.T) {
		git(t, dir, "config", "user.name", "Ben")
		git(t, dir, "tag", "-d", "v0.2.0")
		for range 2 {
			again, err := Make(t.Context(), dir)
			if err != nil || again.Commit != tag.Commit {
				t.Errorf("got %s, %v, want %s", again.Commit, err, tag.Commit)
			}
		}
	})
	t.Run("repository of an archive", func(t *testing.T) {
		text := strings.Replace(sources[versionFile], versionMark, strings.Repeat("a1", 20)+" 1798000000", 1)
		text = strings.Replace(text, "0.2.0", "0.2.1", 1)
		write(t, dir, map[string]string{versionFile: text})
		git(t, dir, "commit", "-q", "-a", "-m", "archive")
		if _, err := Make(t.Context(), dir); err != nil {
			t.Fatal(err)
		}
		if got := git(t, dir, "show", "v0.2.1:"+versionFile); got+"\n" != text {
			t.Errorf("the tag has\n%s\nwant\n%s", got, text)
		}
	})
	t.Run("shallow clone", func(t *testing.T) {
		setVersion(t, dir, "0.3.0")
		shallow := filepath.Join(t.TempDir(), "shallow")
		git(t, dir, "clone", "-q", "--depth=1", "--no-tags", "file://"+filepath.ToSlash(dir), shallow)
		write(t, shallow, generatedFiles)
		if _, err := Make(t.Context(), shallow); err != nil {
			t.Fatal(err)
		}
		git(t, shallow, "push", "-q", "origin", "v0.3.0")
		if got, want := git(t, dir, "rev-parse", "v0.3.0^"), git(t, dir, "rev-parse", "HEAD"); got != want {
			t.Errorf("after the push, the parent is %s, want %s", got, want)
		}
	})
}

func TestRefusedMakeLeavesTagsAlone(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(t *testing.T, dir string)
		want    string
	}{
		"an archive of the source": {prepare: func(t *testing.T, dir string) {
			if err := os.RemoveAll(filepath.Join(dir, ".git")); err != nil {
				t.Fatal(err)
			}
		}, want: "needs a git clone"},
		"a changed file": {prepare: func(t *testing.T, dir string) {
			write(t, dir, map[string]string{"synod.go": "package other\n"})
		}, want: "synod.go"},
		"a missing engine": {prepare: func(t *testing.T, dir string) {
			if err := os.Remove(filepath.Join(dir, engineDir, "embed_gen.go")); err != nil {
				t.Fatal(err)
			}
		}, want: "make generate portal"},
		"a missing portal": {prepare: func(t *testing.T, dir string) {
			if err := os.Remove(filepath.Join(dir, portalDir, "index.html.gz")); err != nil {
				t.Fatal(err)
			}
		}, want: "make generate portal"},
		"a tag on the release's own commit": {prepare: func(t *testing.T, dir string) {
			git(t, dir, "tag", "-a", "-m", "by hand", "v0.2.0")
		}, want: "git tag -d v0.2.0"},
		"a tag with other generated files": {prepare: func(t *testing.T, dir string) {
			if _, err := Make(t.Context(), dir); err != nil {
				t.Fatal(err)
			}
			write(t, dir, map[string]string{portalDir + "/index.html.gz": "new"})
		}, want: "git tag -d v0.2.0"},
		"a client without a version": {prepare: func(t *testing.T, dir string) {
			write(t, dir, map[string]string{"package.json": "{}\n"})
			git(t, dir, "commit", "-q", "-a", "-m", "no version")
		}, want: "package.json must have exactly one line"},
		"a name that Go rejects": {prepare: func(t *testing.T, dir string) {
			write(t, dir, map[string]string{"testdata/a'b": ""})
			git(t, dir, "add", "testdata")
			git(t, dir, "commit", "-q", "-m", "quote")
		}, want: "testdata/a'b"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := newClone(t)
			c.prepare(t, dir)
			tagged := func() string {
				out, _ := exec.CommandContext(t.Context(), "git", "-C", dir, "for-each-ref", "refs/tags").Output()
				return string(out)
			}
			before := tagged()
			_, err := Make(t.Context(), dir)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
			if after := tagged(); after != before {
				t.Errorf("the tags changed from\n%sto\n%s", before, after)
			}
		})
	}
}

func TestFindReturnsOnlyTheTagOfThisCommit(t *testing.T) {
	dir := newClone(t)
	if _, found := Find(t.Context(), dir); found {
		t.Error("found a tag before Make")
	}
	made, err := Make(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, map[string]string{engineDir + "/quickjs.wasm": "of another version of Go"})
	t.Chdir(filepath.Join(dir, "serve")) // the command names the clone by a relative path
	tag, found := Find(t.Context(), "..")
	if !found || tag.Commit != made.Commit {
		t.Fatalf("got %s, %t, want %s", tag.Commit, found, made.Commit)
	}
	err = tag.WriteProxy(t.Context(), t.TempDir(), "git.example.com/group/synod.git")
	if err != nil {
		t.Error(err)
	}
	git(t, dir, "commit", "-q", "--allow-empty", "-m", "later")
	if _, found := Find(t.Context(), dir); found {
		t.Error("found the tag of an earlier commit")
	}
}

func TestWriteProxyLaysOutAGoProxy(t *testing.T) {
	dir, directory := newClone(t), t.TempDir()
	for _, version := range []string{"0.10.0", "0.9.0"} {
		setVersion(t, dir, version)
		tag, err := Make(t.Context(), dir)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := tag.WriteProxy(t.Context(), directory, "git.example.com/Group/synod.git"); err != nil {
				t.Fatal(err)
			}
		}
		for _, path := range []string{"synod", "https://git.example.com/synod", "../synod", "example.com/synod/v2", ""} {
			if err := tag.WriteProxy(t.Context(), directory, path); err == nil {
				t.Errorf("accepts the address %q", path)
			}
		}
	}
	// Go's rule for capital letters: git.example.com/!group/synod.git.
	module := filepath.Join(directory, "git.example.com", "!group", "synod.git", "@v")
	list, err := os.ReadFile(filepath.Join(module, "list"))
	if err != nil || string(list) != "v0.9.0\nv0.10.0\n" {
		t.Errorf("the list of versions is %q, %v", list, err)
	}
	entries, err := os.ReadDir(directory)
	if err != nil || len(entries) != 1 {
		t.Errorf("the directory has %v, %v, want one module", entries, err)
	}
}

func TestTagNameIsOneThatGoAccepts(t *testing.T) {
	for version, want := range map[string]string{
		"0.2.0":                             "v0.2.0",
		"1.0.0-rc.1":                        "v1.0.0-rc.1",
		"0.2":                               "",
		"v0.2.0":                            "",
		"2.0.0":                             "", // Go would want /v2 in the module's name
		"0.2.0+linux":                       "",
		"0.0.0-20261223000000-0123456789ab": "", // Go ignores such tags
		"":                                  "",
	} {
		got, err := tagName("package serve\n\nconst Version = \"synod-" + version + "\"\n")
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v, want %q", version, got, err, want)
		}
	}
	if _, err := tagName("package serve\n"); err == nil {
		t.Error("accepts a file without a version")
	}
}
