package state

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/consortium/majority"
	"synod/internal/store/founding"
)

// A recovery shows only digests. To read what differs, a member needs the rows of its anchor and its baseline.
// They only put a doubt into words, so no function here reports a failure. A file is named by its digest, which its reader checks.
// They are outside the file of the service, which each command rewrites, because they have the whole application and all users.

func (d Dir) rowsFile(group, digest string) string {
	id, err := fileKey(digest) // a node has chosen it
	if err != nil {
		return ""
	}
	return d.Path("rows", group+"-"+id+".json")
}

// Rows is signing.State.Rows.
func (d Dir) Rows(group, digest string) []founding.Row {
	var rows []founding.Row
	text, _ := os.ReadFile(d.rowsFile(group, digest))
	_ = json.Unmarshal(text, &rows)
	return rows
}

// readRows returns some groups of a node's committed tables, and the digests of that state.
func readRows(ctx context.Context, cl *client.Client, groups ...string) (founding.Digests, majority.Rows, error) {
	w, err := watchFrom(ctx, cl, "/node/watch?rows="+strings.Join(groups, ","), synod.TxID{})
	if err != nil {
		return founding.Digests{}, nil, err
	}
	rows := majority.Rows{}
	for _, group := range groups {
		rows.Add(group, w.Rows)
	}
	return w.Anchor.Tables, rows, nil
}

// fetchRows asks only for the groups that have changed.
func (d Dir) fetchRows(ctx context.Context, cl *client.Client, a *founding.Anchor) {
	missing := slices.DeleteFunc(slices.Clone(founding.VotedGroups), func(group string) bool { return !isAbsent(d.rowsFile(group, a.Tables.Of(group))) })
	missing = slices.DeleteFunc(missing, func(group string) bool { return group == founding.GroupJoinPolicy }) // the baseline has it
	if len(missing) == 0 {
		return
	}
	digests, rows, err := readRows(ctx, cl, missing...)
	if err == nil {
		d.saveRows(ctx, rows, digests)
	}
}

// saveRows writes the groups that have these digests, and removes the files that no anchor needs any more.
func (d Dir) saveRows(ctx context.Context, rows majority.Rows, digests founding.Digests) {
	_ = d.locked(ctx, func() error { //nolint:errcheck // see above
		needed := d.neededRows()
		for _, group := range founding.VotedGroups {
			file := d.rowsFile(group, digests.Of(group))
			needed[file] = true
			if isAbsent(file) && rows.Digest(group) == digests.Of(group) {
				_ = writeJSON(file, rows.Of(group)) //nolint:errcheck // see above
			}
		}
		for _, file := range d.jsonFiles("rows") {
			if !needed[file] {
				_ = os.Remove(file)
			}
		}
		return nil
	})
}

func (d Dir) neededRows() map[string]bool {
	needed := map[string]bool{}
	all, _ := d.all() // the review reports a damaged one
	for _, m := range all {
		if m.Anchor == nil {
			continue
		}
		for _, group := range founding.VotedGroups {
			needed[d.rowsFile(group, m.Anchor.Tables.Of(group))] = true
			needed[d.rowsFile(group, m.Baseline.Rules.Of(group))] = true
		}
	}
	return needed
}
