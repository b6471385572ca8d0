package appdiff

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/script/bundle"
	"synod/internal/script/db"
	"synod/internal/script/unittest"
	"synod/internal/trust/evidence"
)

// migrationLinesMax bounds each of the two lists of a Migration.
const migrationLinesMax = 100

// Migration says in sentences what a deployment does to the tables and jobs of synod:db. It follows from
// what the two applications declare while they load, and not from the rows, which are private. So it
// finds mistakes, but code that is written to deceive can declare something else on a node.
type Migration struct {
	Changes  []string `json:"changes"`
	Warnings []string `json:"warnings"`

	unreadable []string // the tables of Unreadable
	risks      []string // see Risks

	changesDefaults bool // see ChangesDefaults
}

// PlanMigration loads both applications, and compares their tables and jobs. It returns nil if there is
// nothing to say. An application that cannot be described gives a warning. Both are nil for a proposal that deploys nothing.
func PlanMigration(ctx context.Context, before, after *evidence.Application) *Migration {
	if before == after {
		return nil
	}
	if maps.Equal(Code(before), Code(after)) && slices.Equal(entryModules(before), entryModules(after)) {
		return nil
	}
	m := &Migration{Changes: []string{}, Warnings: []string{}}
	old := m.describe(ctx, "deployed", before)
	next := m.describe(ctx, "new", after)
	if old == nil || next == nil {
		m.risk("its tables and jobs cannot be compared with the deployed ones")
	} else {
		m.compareTables(old.Tables, next.Tables)
		if old.UsedStore || next.UsedStore {
			m.unreadable = nil // a node may declare other tables
		}
	}
	if next != nil {
		m.compareJobs(old, next)
	}
	if len(m.Changes)+len(m.Warnings) == 0 {
		return nil
	}
	m.Changes = limited(m.Changes)
	m.Warnings = limited(m.Warnings)
	if hasOtherDB(after) {
		m.change("the new application has another synod:db than this release, so its jobs may work differently")
	}
	return m
}

// Text returns a line for each change, and then for each warning. m may be nil.
func (m *Migration) Text() string {
	if m == nil {
		return ""
	}
	var out strings.Builder
	for _, line := range m.Changes {
		fmt.Fprintf(&out, "migration: %s\n", line)
	}
	for _, line := range m.Warnings {
		fmt.Fprintf(&out, "warning: %s\n", line)
	}
	return out.String()
}

// Unreadable names the tables whose stored rows the new code is known to be unable to read, because an upgrade
// is missing or the key is another. It returns "" if there are none. m may be nil.
func (m *Migration) Unreadable() string {
	if m == nil {
		return ""
	}
	return listOf(slices.Compact(slices.Clone(m.unreadable)))
}

// Risks says what the deployment may do that is more often a mistake than meant: run a job again, or leave rows
// behind. It returns "" if there is nothing. m may be nil.
func (m *Migration) Risks() string {
	if m == nil {
		return ""
	}
	return listOf(m.risks)
}

// ChangesDefaults reports whether a table with defaults gets a higher version, or another value for one of them. The
// new code knows only the defaults that the deployed code has recorded. m may be nil.
func (m *Migration) ChangesDefaults() bool { return m != nil && m.changesDefaults }

func (m *Migration) risk(format string, args ...any) {
	m.risks = append(m.risks, fmt.Sprintf(format, args...))
}

func (m *Migration) change(format string, args ...any) {
	m.Changes = append(m.Changes, fmt.Sprintf(format, args...))
}

func (m *Migration) warn(format string, args ...any) {
	m.Warnings = append(m.Warnings, fmt.Sprintf(format, args...))
}

// describe warns and returns nil if an application cannot be described.
func (m *Migration) describe(ctx context.Context, which string, a *evidence.Application) *unittest.Description {
	d, err := unittest.Describe(ctx, Code(a), entryModules(a))
	if err != nil {
		m.warn("the %s application cannot be described, so it is not known what happens to tables and jobs: %s", which, excerpt(err.Error()))
		return nil
	}
	if d.UsedStore {
		m.warn("the %s application reads the store while it loads, so it may have other tables and jobs on a node than here", which)
	}
	return d
}

// entryModules returns the modules that have endpoints, sorted.
func entryModules(a *evidence.Application) []string {
	found := map[string]bool{}
	for _, properties := range a.Endpoints {
		var module string
		_ = json.Unmarshal([]byte(properties["js_module"]), &module) // an endpoint without a module runs no code
		if module != "" {
			found[strings.TrimPrefix(module, "/")] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// compareJobs lists the one-time jobs that will run. A service remembers by name which have run. old may be nil.
func (m *Migration) compareJobs(old, next *unittest.Description) {
	var known []unittest.Job
	if old != nil {
		known = old.Jobs
	}
	gone := oneTimeJobsOnlyIn(known, next.Jobs)
	added := oneTimeJobsOnlyIn(next.Jobs, known)
	for _, name := range added {
		m.change("job %s will run once, unless a job of this name has run before", name)
	}
	if len(gone) > 0 && len(added) > 0 {
		m.warn("one-time jobs are added while others are removed (%s). A job that was only renamed runs again", listOf(gone))
		m.risk("the one-time job %s may run again as %s", listOf(gone), listOf(added))
	}
	for _, job := range next.Jobs {
		if job.Every > 0 && slices.Contains(known, unittest.Job{Name: job.Name}) {
			m.warn("the one-time job %s gets a period, so it runs again", label(job.Name))
			m.risk("the one-time job %s would run again", label(job.Name))
		}
	}
}

func oneTimeJobsOnlyIn(jobs, others []unittest.Job) (names []string) {
	shared := map[string]bool{}
	for _, job := range others {
		shared[job.Name] = true
	}
	for _, job := range jobs {
		if job.Every == 0 && !shared[job.Name] {
			names = append(names, label(job.Name))
		}
	}
	return names
}

// hasOtherDB reports whether an application's synod:db is not the one whose behaviour the sentences state.
func hasOtherDB(a *evidence.Application) bool {
	theirs, has := a.Modules[db.Module]
	own, err := bundle.DBSource()
	return has && err == nil && theirs != own
}

func limited(lines []string) []string {
	if len(lines) <= migrationLinesMax {
		return lines
	}
	return append(lines[:migrationLinesMax], fmt.Sprintf("%d more lines are not shown", len(lines)-migrationLinesMax))
}
