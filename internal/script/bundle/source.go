package bundle

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/script/appsource"
)

// PublishesSource reports whether the project's package.json has "synod": {"source": true}. A project
// must ask for this, because comments and unused code can be private, and a ledger forgets nothing.
func (r *Result) PublishesSource() bool {
	if r.dir == "" {
		return false
	}
	var p struct{ Synod struct{ Source bool } }
	text, err := textfile.Read(nearest(r.dir, "package.json"))
	return err == nil && json.Unmarshal(text, &p) == nil && p.Synod.Source
}

// AttachSource adds the module that states the source, and returns the source. version is Synod's.
// It adds nothing to a bundle from a file, and to plain JavaScript without a commit.
func (r *Result) AttachSource(ctx context.Context, version string) (*appsource.Source, error) {
	if r.dir == "" {
		return nil, nil
	}
	s, outside, err := r.Source(ctx)
	if err != nil || r.Packed && s.Commit == "" {
		return nil, err
	}
	if outside != "" {
		r.Warnings = append(r.Warnings, outside+" is outside the project or ignored by git, so the bundle has no source for members to review. Keep all sources in one directory or git repository")
		return nil, nil
	}
	if _, taken := r.Bundle.Texts()[appsource.Module]; taken {
		return nil, &Error{Faults: []Fault{{File: "src/" + appsource.Module, Text: "the build needs this name for the source", Hint: "move the file"}}}
	}
	s.Synod = version
	r.Bundle.Modules = append(r.Bundle.Modules, Module{Name: appsource.Module, Source: s.Text()})
	return s, nil
}

// Source returns what Build has read. outside is one of the files that git ignores, or that are
// neither in the application's directory nor in its repository, or "".
func (r *Result) Source(ctx context.Context) (s *appsource.Source, outside string, err error) {
	manifest := filepath.Join(r.dir, "app.json")
	own, packaged := []string{manifest}, []string{}
	for _, file := range r.loaded {
		if name, _ := slashRel(r.dir, file); strings.Contains("/"+name, "/node_modules/") {
			packaged = append(packaged, file)
		} else {
			own = append(own, file)
		}
	}
	dependencies, err := packageDigests(packaged)
	if err != nil {
		return nil, "", err
	}
	var settings []string
	if !r.Packed {
		settings = settingsOf(own)
		maps.Copy(dependencies, r.redirected)
		maps.Copy(dependencies, r.builtIns)
	}
	git := findCheckout(ctx, r.dir)
	files, tracked, published := map[string]string{}, map[string]string{}, map[string]bool{}
	for i, file := range slices.Concat(own, settings) {
		raw, err := os.ReadFile(file) //nolint:gosec // the build has read it
		if err != nil {
			return nil, "", fmt.Errorf("read source: %w", err)
		}
		name, err := slashRel(r.dir, file)
		if err != nil {
			return nil, "", fmt.Errorf("name source: %w", err)
		}
		target, err := filepath.EvalSymlinks(file)
		if err != nil {
			return nil, "", fmt.Errorf("find source: %w", err)
		}
		inRoot, _ := slashRel(git.root, target)
		text, setting := asText(raw), i >= len(own)
		if _, rest, ok := strings.Cut("/"+name, "/node_modules/"); ok { // settings from a package
			name = "node_modules/" + rest
		} else if filepath.IsLocal(inRoot) {
			tracked[inRoot] = text
		} else if !setting || strings.Contains(strings.TrimLeft(name, "./"), "/") {
			outside = name
		}
		if setting && filepath.Base(file) == "package.json" {
			if text = resolution(text); text == "" || dependencies[name] != "" {
				continue
			}
		}
		// Of a JSON file, the bundle has only the values that are used. The others may be secret.
		if setting || filepath.Ext(file) == ".json" && file != manifest {
			dependencies[name] = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text)))
		} else {
			files[name], published[inRoot] = text, !r.Packed
		}
	}
	s = appsource.New(files, dependencies)
	if r.Packed {
		clear(s.Files)
	}
	s.Origin = git.origin
	same, missing := git.compare(ctx, tracked)
	s.Modified = s.Commit != "" && (outside != "" || !same)
	missing = slices.DeleteFunc(missing, func(name string) bool { return !published[name] })
	// Before the first commit, git may ignore the whole directory: then it is another project's.
	if len(missing) > 0 && (s.Commit != "" || git.ignored(ctx, "app.json") == "") {
		outside = cmp.Or(outside, git.ignored(ctx, missing...))
	}
	return s, outside, nil
}

// asText returns the same text however an editor or git has saved it.
func asText(raw []byte) string {
	if text, err := textfile.Decode(raw); err == nil {
		raw = text
	}
	return strings.ReplaceAll(string(raw), "\r\n", "\n")
}

// packageDigests returns the versions of each package, and a digest of those of its files that are given.
func packageDigests(files []string) (map[string]string, error) {
	sums, versions, seen := map[string][]string{}, map[string][]string{}, map[string]bool{}
	for _, file := range files {
		raw, err := os.ReadFile(file) //nolint:gosec // the build has read it
		if err != nil {
			return nil, fmt.Errorf("read package: %w", err)
		}
		file = filepath.ToSlash(file)
		name := ownerOf(file)
		tail := "node_modules/" + strings.TrimPrefix(name, "package ")
		root := file[:strings.LastIndex(file, tail)+len(tail)]
		sums[name] = append(sums[name], fmt.Sprintf("%q %x", file[len(root):], sha256.Sum256([]byte(asText(raw)))))
		if !seen[root] {
			seen[root] = true
			var p struct{ Version string }
			text, _ := textfile.Read(root + "/package.json") // a package needs none
			_ = json.Unmarshal(text, &p)
			versions[name], sums[name] = append(versions[name], p.Version), append(sums[name], resolution(string(text)))
		}
	}
	digests := map[string]string{}
	for name, lines := range sums {
		slices.Sort(lines)
		slices.Sort(versions[name])
		digests[name] = strings.TrimSpace(fmt.Sprintf("%s sha256:%x", strings.Join(versions[name], ", "), sha256.Sum256([]byte(strings.Join(lines, "\n")))))
	}
	return digests, nil
}

// settingsOf returns the files that decide how sources are compiled, and what their imports mean.
// They can change the code while all sources stay the same.
func settingsOf(sources []string) []string {
	found, seen := map[string]bool{}, map[string]bool{}
	for _, source := range sources {
		dir := filepath.Dir(source)
		if seen[dir] {
			continue
		}
		seen[dir], found[nearest(dir, "package.json")] = true, true
		for file := range extended(nearest(dir, "tsconfig.json", "jsconfig.json")) {
			found[file] = true
		}
	}
	delete(found, "")
	return sortedKeys(found)
}

// nearest returns the first file with one of the names in dir or above it, or "".
func nearest(dir string, names ...string) string {
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
			return filepath.Join(dir, name)
		}
	}
	if dir == filepath.Dir(dir) {
		return ""
	}
	return nearest(filepath.Dir(dir), names...)
}

// resolution returns the fields of a package.json that a build follows, or "" if it has none.
func resolution(packageJSON string) string {
	var fields map[string]json.RawMessage
	if json.Unmarshal([]byte(packageJSON), &fields) != nil {
		return packageJSON
	}
	maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool {
		return !slices.Contains([]string{"browser", "exports", "imports", "main", "module", "sideEffects", "type"}, name)
	})
	if len(fields) == 0 {
		return ""
	}
	text, _ := json.Marshal(fields) // it was JSON before
	return string(text)
}
