package repocheck

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// gateHolders has the fields that hold a node's key gate, each with its reason. A part that needs
// only one of the gate's methods should get that method instead.
var gateHolders = []string{
	"core.Identity.gate",             // makes certificates for the node key
	"filesync.SnapshotLoader.gate",   // decrypts the first snapshot, and tells the gate which it was
	"join.Admission.gate",            // certifies trusted nodes, and releases the keys to them
	"lifecycle.Founder.gate",         // sets the limits of the founding statement
	"lifecycle.PrivateRecovery.gate", // takes the lost service's ledger secrets
	"lifecycle.PublicRecovery.gate",  // authenticates the ledger, and unseals secrets
	"lifecycle.Sealer.gate",          // seals secrets
	"lifecycle.ServiceOpener.gate",   // issues recovery shares, and endorses the previous service
	"node.Node.gate",                 // makes the gate and the parts
}

// nodeField is a field of a struct type below internal/node.
type nodeField struct {
	pkg, owner string
	name       string // "" if it is embedded
	typ        string // as in the source, without a leading star
}

func nodeFields(t *testing.T) []nodeField {
	t.Helper()
	var all []nodeField
	parsed(t, func(p pkg, file *ast.File, _ *token.FileSet) {
		if !under(p.ImportPath, "synod/internal/node") {
			return
		}
		for n := range ast.Preorder(file) {
			if spec, ok := n.(*ast.TypeSpec); ok {
				all = append(all, nodeFieldsOf(p, spec)...)
			}
		}
	})
	return all
}

func nodeFieldsOf(p pkg, spec *ast.TypeSpec) []nodeField {
	structure, ok := spec.Type.(*ast.StructType)
	if !ok {
		return nil
	}
	var all []nodeField
	for _, field := range structure.Fields.List {
		typ := strings.TrimPrefix(types.ExprString(field.Type), "*")
		if len(field.Names) == 0 {
			all = append(all, nodeField{p.Name, spec.Name.Name, "", typ})
		}
		for _, name := range field.Names {
			all = append(all, nodeField{p.Name, spec.Name.Name, name.Name, typ})
		}
	}
	return all
}

func TestOnlyListedPartsHoldTheKeyGate(t *testing.T) {
	var got []string
	for _, f := range nodeFields(t) {
		if strings.Contains(f.typ, "custody.Gate") {
			got = append(got, f.pkg+"."+f.owner+"."+f.name)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, gateHolders) {
		t.Errorf("the key gate is in %q, want %q: pass only the method that a part needs, or give the reason in gateHolders", got, gateHolders)
	}
}

// A bundle that several parts share grows until each of them can reach everything.
func TestPartsOfANodeShareNoBundle(t *testing.T) {
	bundled := []string{"kv.Store", "ledger.Log", "consensus.Replica", "apply.Machine"}
	for _, f := range nodeFields(t) {
		switch {
		case f.name == "" && strings.HasPrefix(f.typ, "core."):
			t.Errorf("%s.%s embeds %s: give it a named field for each thing that it uses", f.pkg, f.owner, f.typ)
		case strings.HasSuffix(f.typ, "Deps") && f.typ != f.owner+"Deps":
			t.Errorf("%s.%s has %s: declare %sDeps with what it uses", f.pkg, f.owner, f.typ, f.owner)
		case f.pkg == "core" && slices.Contains(bundled, f.typ):
			t.Errorf("core.%s holds a %s: pass that to the parts that use it, in internal/node/parts.go", f.owner, f.typ)
		}
	}
}

func TestPartsOfANodeUseWhatTheyGet(t *testing.T) {
	used := map[string]bool{} // package.Type.Name, for each name that a method of the type selects
	parsed(t, func(p pkg, file *ast.File, _ *token.FileSet) {
		for _, decl := range file.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok || !under(p.ImportPath, "synod/internal/node") {
				continue
			}
			owner, _, _ := strings.Cut(functionName(fn), ".")
			for n := range ast.Preorder(fn) {
				if selector, ok := n.(*ast.SelectorExpr); ok {
					used[p.Name+"."+owner+"."+selector.Sel.Name] = true
				}
			}
		}
	})
	for _, f := range nodeFields(t) {
		part, ok := strings.CutSuffix(f.owner, "Deps")
		if ok && !used[f.pkg+"."+part+"."+f.name] {
			t.Errorf("no method of %s.%s uses %s: remove it from %s", f.pkg, part, f.name, f.owner)
		}
	}
}
