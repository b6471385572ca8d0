package bundle

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/script/db"
)

// JobsModule is the generated module with the endpoints of jobs. It imports all entry modules.
const JobsModule = "synod/jobs.js"

const jobsPath = "/synod/jobs"

// jobEndpoints need no caller: a job runs only if it is due, and no response has private data.
const jobEndpoints = `{
  "` + jobsPath + `": {"get": {
    "js_module": "` + JobsModule + `", "js_function": "list", "mode": "readonly", "authn_policies": ["no_auth"],
    "forwarding_required": "always", "redirection_strategy": "to_primary",
    "openapi": {"summary": "List the jobs", "x-synod-jobs": true, "responses": {"200": {"description": "When each job is due"}}}
  }},
  "` + jobsPath + `/{name}": {"post": {
    "js_module": "` + JobsModule + `", "js_function": "step", "mode": "readwrite", "authn_policies": ["no_auth"],
    "forwarding_required": "always", "redirection_strategy": "to_primary",
    "openapi": {"summary": "Run one step of a job, if it is due", "x-synod-jobs": true, "responses": {"200": {"description": "Whether it ran, and has more to do"}}}
  }}
}`

// entryEnd ends an entry module. Through it, a job learns the name under which it is exported, and a
// table learns whether the code has changed.
const entryEnd = `import * as __exports from %q;
import { __nameJobs, __noteCode } from %q;
__nameJobs(__exports);
__noteCode("%.8x");
`

var (
	literalTable = regexp.MustCompile(`\btable\d*\(\s*("[\w.:$-]+")`) // esbuild numbers a name that is imported twice
	jobImport    = regexp.MustCompile(`\bimport\s*\{[^}]*\bjob\b[^}]*\}\s*from\s*["']` + db.Specifier + `["']`)
	scriptFile   = regexp.MustCompile(`\.m?[jt]sx?$`)
)

// jobWord finds job, and each option that gives a table a job. Only a plain table with textKey has none.
// A word that means something else adds endpoints at which nothing is ever due.
var jobWord = regexp.MustCompile(`\b(job|key|indexes|sums|defaults|version|upgrade)\b`)

// addJobs adds JobsModule and its endpoints, unless the application cannot have a job.
func (b *Bundle) addJobs(entries map[string]bool, dbSource string, sources *sourceDigests) error {
	if !slices.ContainsFunc(b.Modules, func(m Module) bool { return jobWord.MatchString(m.Source) }) {
		return nil
	}
	metadata, err := withJobEndpoints(b.Metadata)
	if err != nil {
		return err
	}
	// With synod:db in the digest, no release of it continues a job that another has begun.
	code := sha256.New()
	code.Write([]byte(dbSource))
	for _, m := range b.Modules {
		code.Write([]byte(m.Source))
	}
	sources.mark(b.Modules, code.Sum(nil))
	var source strings.Builder
	tables := map[string]bool{}
	for i, m := range b.Modules {
		for _, found := range literalTable.FindAllStringSubmatch(m.Source, -1) {
			tables[found[1]] = true
		}
		if entries[m.Name] {
			b.Modules[i].Source += fmt.Sprintf(entryEnd, m.Name, db.Module, code.Sum(nil))
			fmt.Fprintf(&source, "import %q;\n", m.Name)
		}
	}
	fmt.Fprintf(&source, "import { __jobRoutes } from %q;\n", db.Module)
	fmt.Fprintf(&source, "export const { list, step } = __jobRoutes([%s]);\n", strings.Join(sortedKeys(tables), ", "))
	b.Metadata = metadata
	b.Modules = append(b.Modules, Module{Name: JobsModule, Source: source.String()})
	return nil
}

func withJobEndpoints(metadata []byte) ([]byte, error) {
	var top, endpoints map[string]json.RawMessage
	if err := json.Unmarshal(metadata, &top); err != nil {
		return nil, fmt.Errorf("read app.json: %w", err)
	}
	if err := json.Unmarshal(top["endpoints"], &endpoints); err != nil {
		return nil, fmt.Errorf("read the endpoints of app.json: %w", err)
	}
	for _, path := range sortedKeys(endpoints) {
		if strings.HasPrefix(path+"/", jobsPath+"/") {
			return nil, &Error{Faults: []Fault{{
				File: "app.json", Where: "endpoints." + path, Text: db.Specifier + " needs this path for jobs", Hint: "use another path",
			}}}
		}
	}
	if err := json.Unmarshal([]byte(jobEndpoints), &endpoints); err != nil {
		return nil, err
	}
	joined, err := json.Marshal(endpoints)
	if err != nil {
		return nil, err
	}
	top["endpoints"] = joined
	return json.Marshal(top)
}

// unreachedJobs warns of files with jobs that are not in the bundle. No endpoint names a job, so its
// file is easily forgotten.
func (b *builder) unreachedJobs(meta metafile) (warnings []string) {
	_ = filepath.WalkDir(b.src, func(file string, _ fs.DirEntry, _ error) error { // the function returns no error
		name, _ := slashRel(b.dir, file)
		_, reached := meta.Inputs[name]
		if reached || !scriptFile.MatchString(name) || strings.Contains(name, ".test.") {
			return nil
		}
		source, _ := textfile.Read(file) // the build does not need the file
		if jobImport.Match(source) {
			warnings = append(warnings, name+": its jobs never run, because nothing imports it. Export them from a module of app.json")
		}
		return nil
	})
	return warnings
}
