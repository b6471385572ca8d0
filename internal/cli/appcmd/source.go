package appcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/script/scaffold"
)

const cloneHint = "name the top directory of a clone of Synod, such as file:///home/me/synod"

// fileURL matches a host and a path. url.Parse would cut the path at a # or ? in a directory's name, and
// would refuse a % there, all of which file://$PWD leaves as they are.
var fileURL = regexp.MustCompile(`(?is)^(?:git\+)?file:(?://([^/]*))?(.*)$`)

// sourceOf returns the address and the version of the module synod, or the absolute path of its directory,
// as go.mod wants them.
func sourceOf(source string) (string, error) {
	if source == "" {
		return "", nil
	}
	if fileURL.MatchString(source) {
		return cloneAtURL(source)
	}
	if exists(filepath.Join(source, "go.mod")) {
		return cloneAt(source, source)
	}
	address, version, ok := strings.Cut(strings.TrimPrefix(source, "https://"), "@")
	host, _, _ := strings.Cut(address, "/")
	if ok && strings.Contains(strings.Trim(host, "."), ".") {
		return address + " " + version, nil
	}
	if filepath.IsAbs(source) || strings.HasPrefix(source, ".") || exists(address) {
		return cloneAt(source, source)
	}
	return "", hint.Add(fmt.Errorf("--synod-source %s is neither a directory with a go.mod file nor an address with a version", source),
		"an address is written as git.example.com/group/synod.git@v0.7.0, and a clone as file:///home/me/synod")
}

// cloneAtURL returns the directory of the clone that a file: URL names.
func cloneAtURL(source string) (string, error) {
	parts := fileURL.FindStringSubmatch(source)
	host, path := parts[1], parts[2]
	if host != "" && !strings.EqualFold(host, "localhost") {
		return "", hint.Add(fmt.Errorf("--synod-source %s names the host %s, not a directory of this machine", source, host),
			"write three slashes and an absolute path, such as file:///home/me/synod")
	}
	if path == "" {
		return "", hint.Add(fmt.Errorf("--synod-source %s names no directory", source), cloneHint)
	}
	if filepath.VolumeName(path[1:]) != "" {
		path = strings.TrimPrefix(path, "/") // on Windows: file:///C:/synod
	}
	decoded, err := url.PathUnescape(path)
	if err == nil && !exists(path) {
		path = decoded
	}
	return cloneAt(source, path)
}

// cloneAt returns the absolute path of a clone of Synod, or says why path is none. source is the user's
// word for path.
func cloneAt(source, path string) (string, error) {
	dir, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("find sources: %w", err)
	}
	if filepath.Base(dir) == ".git" {
		dir = filepath.Dir(dir)
	}
	_, err = os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return "", missingClone(source, dir)
	}
	if isBareRepository(dir) {
		return "", hint.Add(fmt.Errorf("--synod-source %s is a bare repository, which has no files that Go can build", source),
			fmt.Sprintf("run git clone %s synod, and pass --synod-source synod", hint.Quote(dir)))
	}
	err = scaffold.CheckClone(dir)
	if err != nil {
		return "", hint.Add(fmt.Errorf("--synod-source %s is not a clone of Synod: %w", source, err), cloneHint)
	}
	return dir, nil
}

// missingClone explains a path that does not exist. Often it is a repository with a version after it, as npm and
// pip take it. Go builds a directory's files as they are, so the application would silently get another version.
func missingClone(source, path string) error {
	for i, c := range path {
		if c != '@' && c != '#' {
			continue
		}
		dir, suffix := filepath.Clean(path[:i]), path[i:]
		remedy := fmt.Sprintf("check out the version that you want in that clone, and leave out %s", suffix)
		switch {
		case exists(filepath.Join(dir, "go.mod")), filepath.Base(dir) == ".git":
		case isBareRepository(dir):
			remedy = fmt.Sprintf("run git clone %s synod, check out the version that you want there, and pass --synod-source synod", hint.Quote(dir))
		default:
			continue
		}
		return hint.Add(fmt.Errorf("--synod-source %s ends in %s, but Go builds a clone's files as they are, and cannot choose a version", source, suffix), remedy)
	}
	return hint.Add(fmt.Errorf("--synod-source %s: the directory %s does not exist", source, path), cloneHint)
}

func isBareRepository(dir string) bool {
	return exists(filepath.Join(dir, "HEAD")) && exists(filepath.Join(dir, "objects"))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
