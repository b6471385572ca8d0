package bundle

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"synod/internal/script/appsource"
)

// checkout is the git repository of an application. Without one, root is the application's
// directory, and origin is empty.
type checkout struct {
	root   string
	origin appsource.Origin
}

func findCheckout(ctx context.Context, dir string) checkout {
	c := checkout{root: dir}
	root := strings.TrimSpace(c.git(ctx, "", "rev-parse", "--show-toplevel"))
	// A repository without the application may be another project's, such as that of a home directory.
	if root == "" || c.git(ctx, "", "rev-parse", "--verify", "HEAD:./app.json") == "" {
		return c
	}
	c.origin = appsource.Origin{
		Repository: publicAddress(strings.TrimSpace(c.git(ctx, "", "config", "--get", "remote.origin.url"))),
		Commit:     strings.TrimSpace(c.git(ctx, "", "rev-parse", "--verify", "HEAD")),
		Directory:  strings.TrimRight(c.git(ctx, "", "rev-parse", "--show-prefix"), "/\n"),
	}
	c.root = filepath.FromSlash(root)
	return c
}

// git returns the output of a command, or "" if it fails. The checkout may be a stranger's. So use
// only commands that read objects: git status runs the programs that .git/config names.
func (c checkout) git(ctx context.Context, input string, args ...string) string {
	cmd := exec.CommandContext(ctx, "git", append([]string{"--no-replace-objects", "-c", "core.fsmonitor="}, args...)...) //nolint:gosec // constant arguments
	cmd.Dir, cmd.Stdin = c.root, strings.NewReader(input)
	cmd.Env = append(os.Environ(), "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=") // a partial clone would fetch
	out, err := cmd.Output()
	if err != nil {
		return ""
	}
	return string(out)
}

// compare reports whether the commit has these texts, by their paths from the root, and returns the
// paths that it lacks.
func (c checkout) compare(ctx context.Context, texts map[string]string) (same bool, missing []string) {
	names := sortedKeys(texts)
	var asked strings.Builder
	for _, name := range names {
		if c.origin.Commit == "" || strings.ContainsAny(name, "\r\n") {
			return false, names
		}
		fmt.Fprintf(&asked, "%s:%s\n", c.origin.Commit, name)
	}
	out := c.git(ctx, asked.String(), "cat-file", "--batch=%(objectsize)")
	same = true
	for _, name := range names {
		head, rest, _ := strings.Cut(out, "\n")
		if size, err := strconv.Atoi(head); err != nil || size >= len(rest) {
			same, missing, out = false, append(missing, name), rest
		} else {
			same, out = same && asText([]byte(rest[:size])) == texts[name], rest[size+1:]
		}
	}
	return same, missing
}

// ignored returns the first of the paths that git ignores, or "". People keep secrets in such files.
func (c checkout) ignored(ctx context.Context, names ...string) string {
	first, _, _ := strings.Cut(c.git(ctx, strings.Join(names, "\x00"), "check-ignore", "--no-index", "--stdin", "-z"), "\x00")
	return first
}

// scpLike matches git's short form user@host:path. A host of one letter is a drive.
var scpLike = regexp.MustCompile(`^(?:[^/]*@)?([\w.-]{2,}):/?([\w~.][^:@]*)$`)

// publicAddress returns the address of a remote without credentials. It is "" for a local path,
// and for any form in which credentials cannot be told from the rest.
func publicAddress(remote string) string {
	u, err := url.Parse(scpLike.ReplaceAllString(remote, "ssh://$1/$2"))
	if err != nil || u.Host == "" || !slices.Contains([]string{"https", "http", "ssh", "git"}, u.Scheme) ||
		strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") {
		return ""
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
}
