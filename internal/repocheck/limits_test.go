package repocheck

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

var limitUnits = map[string]int64{
	"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30,
	"s": int64(time.Second), "min": int64(time.Minute), "h": int64(time.Hour), "days": int64(24 * time.Hour),
}

// TestDocumentedLimitsEqualTheConstants reads rows that name their constant in a comment, which readers do not see:
//
//	| Size of a ballot <!-- node/gov.ballotMax --> | 1 MiB |
func TestDocumentedLimitsEqualTheConstants(t *testing.T) {
	constants := constantExpressions(t)
	durations := strings.NewReplacer("time.Second", fmt.Sprint(limitUnits["s"]), "time.Minute", fmt.Sprint(limitUnits["min"]), "time.Hour", fmt.Sprint(limitUnits["h"]))
	rows := regexp.MustCompile(`(?m)^\| (.+?)(?: <!-- (\S+) -->)? \| (\d[\d,]*) ?(.*) \|$`).FindAllStringSubmatch(readText(t, "docs/reference/limits.md"), -1)
	if len(rows) == 0 {
		t.Error("docs/reference/limits.md has no limit")
	}
	for _, row := range rows {
		what, name, digits, unit := row[1], row[2], row[3], row[4]
		want, err := types.Eval(token.NewFileSet(), nil, token.NoPos, durations.Replace(constants[name]))
		if err != nil {
			t.Errorf("docs/reference/limits.md: %s: found no value for the constant %q: end the cell with <!-- DIRECTORY.CONSTANT --> (%v)", what, name, err)
			continue
		}
		number, err := strconv.ParseInt(strings.ReplaceAll(digits, ",", ""), 10, 64)
		if err != nil {
			t.Errorf("docs/reference/limits.md: %s: %v", what, err)
			continue
		}
		if fmt.Sprint(number*limitUnits[unit]) != want.Value.ExactString() {
			t.Errorf("docs/reference/limits.md: %s: got %s %s, want %s = %s", what, digits, unit, name, constants[name])
		}
	}
}

// constantExpressions returns the source of each constant's value, by names such as "node/gov.ballotMax".
func constantExpressions(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	parsed(t, func(p pkg, file *ast.File, _ *token.FileSet) {
		dir := strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, "synod/"), "internal/")
		for _, decl := range file.Decls {
			consts, ok := decl.(*ast.GenDecl)
			if !ok || consts.Tok != token.CONST {
				continue
			}
			for _, spec := range consts.Specs {
				if spec, ok := spec.(*ast.ValueSpec); ok {
					for i, value := range spec.Values {
						all[dir+"."+spec.Names[i].Name] = types.ExprString(value)
					}
				}
			}
		}
	})
	return all
}
