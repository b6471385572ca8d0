package repocheck

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// TestGoroutinesSayWhatEndsThem wants a comment that begins with "Goroutine" in each function
// that starts one.
func TestGoroutinesSayWhatEndsThem(t *testing.T) {
	parsed(t, func(_ pkg, file *ast.File, set *token.FileSet) {
		for _, decl := range file.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok || !startsGoroutine(fn) {
				continue
			}
			if !slices.ContainsFunc(file.Comments, func(c *ast.CommentGroup) bool {
				return fn.Pos() < c.Pos() && c.End() < fn.End() && strings.Contains("\n"+c.Text(), "\nGoroutine")
			}) {
				t.Errorf("%s: %s starts a goroutine: add \"// Goroutine: what it does. What ends it, and who waits.\" above the statement",
					set.Position(fn.Pos()), functionName(fn))
			}
		}
	})
}

func startsGoroutine(fn *ast.FuncDecl) bool {
	for n := range ast.Preorder(fn) {
		switch n := n.(type) {
		case *ast.GoStmt:
			return true
		case *ast.CallExpr:
			if sel, ok := n.Fun.(*ast.SelectorExpr); ok && sel.Sel.Name == "Go" && len(n.Args) == 1 {
				return true
			}
		}
	}
	return false
}
