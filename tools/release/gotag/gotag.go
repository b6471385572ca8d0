// Package gotag tags a commit that other Go modules can require.
//
// A release's own commit does not compile without `make generate`, because it lacks the
// generated files. The tag is on a child of that commit, which adds them, and gives the
// clients their version. The work tree, the index and the branches of the clone stay as they are.
package gotag

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"
)

const (
	engineDir = "internal/script/js/engine"
	portalDir = "internal/managed/portal/dist"
	webDir    = "internal/script/webapi/built"
	appsDir   = "internal/managed/provision/built"
	// verifiers let the clients install from the tag without Go.
	verifiers = "clients/*/verifier.wasm"

	// versionFile names the version. It has a mark that git replaces in archives, but Go
	// does not in modules.
	versionFile = "serve/version.go"
	versionMark = "$Format:%H %ct$"

	// anyPath is for checks that do not depend on the module's address.
	anyPath = "example.com/synod"
)

// Tag is a version of the Go module.
type Tag struct {
	Name   string // "v0.2.0"
	Commit string // full hash

	clone clone
}

// Make makes the commit and the tag of a release in the clone that contains dir. HEAD must
// be the release's commit, without changes in the work tree, and the generated files must
// be up to date. The same commit and files always give the same tag, so a repetition
// changes nothing. Make returns an error, and does not tag, if the tag exists with other
// content or if Go would reject the module.
func Make(ctx context.Context, dir string) (Tag, error) {
	var t Tag
	temp, err := os.MkdirTemp("", "gotag")
	if err != nil {
		return t, err
	}
	defer os.RemoveAll(temp)
	r, err := readHead(ctx, clone{dir: dir, index: filepath.Join(temp, "index")})
	if err != nil {
		return t, err
	}
	t = r.tag
	tree, err := t.clone.writeTree(ctx, r.commit, r.source, strings.TrimPrefix(t.Name, "v"))
	if err != nil {
		return t, err
	}
	t.Commit, err = t.clone.commit(ctx, r.commit, tree, t.Name)
	if err != nil {
		return t, err
	}
	if err := t.writeZip(ctx, io.Discard, anyPath); err != nil {
		return t, fmt.Errorf("go would reject the module: %w", err)
	}
	return t, t.create(ctx)
}

// Find returns the tag that Make has made for HEAD of the clone in dir. found is false if there is none.
// The generated files depend on the version and the settings of Go, so making the tag again can give other content.
func Find(ctx context.Context, dir string) (t Tag, found bool) {
	r, err := readHead(ctx, clone{dir: dir})
	if err != nil {
		return t, false
	}
	t = r.tag
	ref := "refs/tags/" + t.Name
	out, err := t.clone.git(ctx, nil, "rev-parse", ref+"^{commit}", ref+"^")
	commit, parent, _ := strings.Cut(out, "\n")
	if err != nil || parent != r.commit {
		return t, false
	}
	t.Commit = commit
	return t, true
}

// release is the commit of a release.
type release struct {
	commit string
	source string // of versionFile
	tag    Tag    // without its commit
}

// readHead returns the release that HEAD is. c.dir may be any directory of the clone.
func readHead(ctx context.Context, c clone) (r release, err error) {
	c.dir, err = c.git(ctx, nil, "rev-parse", "--show-toplevel")
	if err != nil {
		return r, fmt.Errorf("the Go module's tag needs a git clone, not an archive of the source: %w", err)
	}
	r.tag.clone = c
	r.commit, err = c.git(ctx, nil, "rev-parse", "--verify", "HEAD^{commit}")
	if err != nil {
		return r, err
	}
	r.source, err = c.git(ctx, nil, "cat-file", "blob", r.commit+":"+versionFile)
	if err != nil {
		return r, err
	}
	r.tag.Name, err = tagName(r.source)
	return r, err
}

var versionLine = regexp.MustCompile(`(?m)^const Version = "synod-(.*)"$`)

// tagName returns the tag of the version that versionFile names.
func tagName(source string) (string, error) {
	found := versionLine.FindStringSubmatch(source)
	if found == nil {
		return "", fmt.Errorf("%s does not name the version", versionFile)
	}
	name := "v" + found[1]
	if module.CanonicalVersion(name) != name || module.CheckPathMajor(name, "") != nil || module.IsPseudoVersion(name) {
		return "", fmt.Errorf("version %q in %s: a Go module needs three numbers, such as 0.2.0, and the first must be 0 or 1", found[1], versionFile)
	}
	return name, nil
}

// create makes the tag unless it exists.
func (t Tag) create(ctx context.Context) error {
	ref := "refs/tags/" + t.Name
	if there, err := t.clone.git(ctx, nil, "rev-parse", "--verify", "--quiet", ref+"^{commit}"); err == nil {
		if there == t.Commit {
			return nil
		}
		return fmt.Errorf("tag %s exists with other content: it is on commit %.12s, this release with its generated files is %.12s; "+
			"if the tag was never published, delete it (git tag -d %[1]s) and repeat; if it was, choose a new version, "+
			"because Go rejects a version whose content has changed", t.Name, there, t.Commit)
	}
	_, err := t.clone.git(ctx, nil, "update-ref", ref, t.Commit, "") // "": fails if it exists by now
	return err
}

// clone runs git with an index of its own.
type clone struct{ dir, index string }

// git returns the output without the final line end.
func (c clone) git(ctx context.Context, in io.Reader, args ...string) (string, error) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", args...) //nolint:gosec // a program of the build
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = c.dir, in, &out, &errs
	cmd.Env = append(os.Environ(), "GIT_INDEX_FILE="+c.index, "LC_ALL=C")
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(errs.Bytes()))
	}
	return strings.TrimSuffix(out.String(), "\n"), nil
}

// writeTree stores the tree of a commit with the generated files, and returns its hash.
// source is the commit's versionFile.
func (c clone) writeTree(ctx context.Context, commit, source, version string) (string, error) {
	if _, err := c.git(ctx, nil, "read-tree", commit); err != nil {
		return "", err
	}
	// Without the refresh, git compares times only. It fails if files have changed.
	_, _ = c.git(ctx, nil, "update-index", "-q", "--refresh")
	changed, err := c.git(ctx, nil, "diff-files", "--name-only")
	if err != nil {
		return "", err
	}
	if changed != "" {
		return "", fmt.Errorf("commit these changes first, or discard them: the generated files must belong to a commit\n%s", changed)
	}
	when, err := c.time(ctx, commit)
	if err != nil {
		return "", err
	}
	// A repository that began with an archive of the source names the original commit already.
	source = strings.Replace(source, versionMark, fmt.Sprintf("%s %d", commit, when.Unix()), 1) + "\n"
	names, err := c.generated(ctx)
	if err != nil {
		return "", err
	}
	hashes, err := c.git(ctx, strings.NewReader(strings.Join(names, "\n")), "hash-object", "-w", "--no-filters", "--stdin-paths")
	if err != nil {
		return "", err
	}
	texts, err := c.manifests(ctx, commit, version)
	if err != nil {
		return "", err
	}
	texts[versionFile] = source
	entries := ""
	for name, text := range texts {
		hash, err := c.git(ctx, strings.NewReader(text), "hash-object", "-w", "--stdin")
		if err != nil {
			return "", err
		}
		entries += "100644 " + hash + "\t" + name + "\n"
	}
	for i, hash := range strings.Split(hashes, "\n") {
		entries += "100644 " + hash + "\t" + names[i] + "\n"
	}
	if _, err := c.git(ctx, strings.NewReader(entries), "update-index", "--add", "--index-info"); err != nil {
		return "", err
	}
	return c.git(ctx, nil, "write-tree")
}

// manifestVersion is the line with a package's own version, in JSON or TOML.
var manifestVersion = regexp.MustCompile(`(?m)^(  "version": |version = )"[^"]*"`)

// manifests returns the clients' manifests with the release's version. If two tags had the same
// version, pip would keep the older client when it is asked to install the newer.
func (c clone) manifests(ctx context.Context, commit, version string) (map[string]string, error) {
	texts := map[string]string{}
	for _, name := range []string{"package.json", "clients/typescript/package.json", "clients/python/pyproject.toml"} {
		text, err := c.git(ctx, nil, "cat-file", "blob", commit+":"+name)
		if err != nil {
			return nil, err
		}
		if len(manifestVersion.FindAllString(text, -1)) != 1 {
			return nil, fmt.Errorf("%s must have exactly one line with the package's version", name)
		}
		texts[name] = manifestVersion.ReplaceAllString(text, `${1}"`+version+`"`) + "\n"
	}
	return texts, nil
}

// generated returns the files that the directories' .gitignore files keep out of commits.
func (c clone) generated(ctx context.Context) ([]string, error) {
	out, err := c.git(ctx, nil, "ls-files", "--others", "--ignored", "--exclude-per-directory=.gitignore", "-z", "--", engineDir, webDir, portalDir, appsDir, verifiers)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{engineDir + "/embed_gen.go", webDir + "/imports.json", portalDir + "/index.html.gz", appsDir + "/registry.json"} {
		if !strings.Contains("\x00"+out, "\x00"+name+"\x00") {
			return nil, fmt.Errorf("%s is missing: run make generate portal examples", name)
		}
	}
	return strings.Split(strings.TrimSuffix(out, "\x00"), "\x00"), nil
}

// time returns when a commit was made.
func (c clone) time(ctx context.Context, commit string) (time.Time, error) {
	text, err := c.git(ctx, nil, "show", "-s", "--no-show-signature", "--format=%ct", commit)
	if err != nil {
		return time.Time{}, err
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	return time.Unix(seconds, 0).UTC(), err
}

// commit stores a commit that depends on its arguments only: author and time are those of
// the parent's committer.
func (c clone) commit(ctx context.Context, parent, tree, version string) (string, error) {
	text, err := c.git(ctx, nil, "cat-file", "commit", parent)
	if err != nil {
		return "", err
	}
	header, _, _ := strings.Cut(text, "\n\n")
	_, committer, ok := strings.Cut(header, "\ncommitter ")
	if !ok {
		return "", errors.New("commit " + parent + " has no committer")
	}
	committer, _, _ = strings.Cut(committer, "\n")
	return c.git(ctx, strings.NewReader(fmt.Sprintf("tree %s\nparent %s\nauthor %s\ncommitter %[3]s\n\n"+
		"release: add the generated files of %s\n\nGo applications that require this version have no other way to get them.\n",
		tree, parent, committer, version)), "hash-object", "-t", "commit", "-w", "--stdin")
}

// writeZip writes the module's zip file, byte by byte as Go makes it from the tag.
func (t Tag) writeZip(ctx context.Context, w io.Writer, path string) error {
	temp, err := os.MkdirTemp("", "gotag")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	objects, err := t.clone.git(ctx, nil, "rev-parse", "--git-path", "objects")
	if err != nil {
		return err
	}
	if !filepath.IsAbs(objects) {
		objects = filepath.Join(t.clone.dir, objects)
	}
	format, err := t.clone.git(ctx, nil, "rev-parse", "--show-object-format")
	if err != nil {
		return err
	}
	// Like Go, ignore .gitattributes. That takes a repository with attributes of its own.
	if _, err := t.clone.git(ctx, nil, "init", "--quiet", "--template=", "--object-format="+format, temp); err != nil {
		return err
	}
	for name, text := range map[string]string{
		"info/attributes":         "* -export-subst -export-ignore\n",
		"objects/info/alternates": objects + "\n",
	} {
		name = filepath.Join(temp, ".git", filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil { //nolint:gosec // no secret
			return err
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			return err
		}
	}
	return zip.CreateFromVCS(w, module.Version{Path: path, Version: t.Name}, temp, t.Commit, "")
}
