package main

import (
	"bytes"
	"fmt"
	"go/format"
	"regexp"
)

// tunedFor is the WebAssembly file for which the numbers of functions, the labels and the offsets
// here and in the engine's handwritten files are right. See the README before you change it.
const tunedFor = "d4c9375f2b1ca4dc95f72c8aa2982a7a9951ac8011490d79c6582df732b4bbd9"

// speedUp changes guarded code so that it does the same to the heap in less time.
func speedUp(source []byte) ([]byte, error) {
	if err := checkTuned(wasmSHA256); err != nil {
		return nil, err
	}
	source, err := dropDumps(source)
	if err != nil {
		return nil, err
	}
	for _, e := range edits() {
		if source, err = e.apply(source); err != nil {
			return nil, err
		}
	}
	if source, err = replaceOnce(source, structHead, structHead+"\tindexes\n"); err != nil {
		return nil, err
	}
	const grow = "\t*mem = append(buf, "
	if source, err = replaceOnce(source, grow, "buf = withRoom(buf, int(new<<16))\n"+grow); err != nil {
		return nil, err
	}
	return format.Source(keepMemoryLocal(inlineFrees(source)))
}

func checkTuned(sum string) error {
	if sum != tunedFor {
		return fmt.Errorf("speed.go is for the engine %s, not for %s: see %s/README.md", tunedFor, sum, toolDir)
	}
	return nil
}

// An edit replaces a text that one function has once.
type edit struct{ function, old, new string }

func (e edit) apply(source []byte) ([]byte, error) {
	from := bytes.Index(source, []byte("\nfunc (m *Module) "+e.function+"("))
	if from < 0 {
		return nil, fmt.Errorf("want the function %s in the translated code", e.function)
	}
	to := from + bytes.Index(source[from:], []byte("\n}\n"))
	body, err := replaceOnce(source[from:to], e.old, e.new)
	if err != nil {
		return nil, fmt.Errorf("function %s: %w", e.function, err)
	}
	return bytes.Join([][]byte{source[:from], body, source[to:]}, nil), nil
}

func edits() []edit {
	// search makes the loop at a label start at the entry that engine/names.go finds. advance moves
	// the loop's variables over n entries.
	search := func(function, label, list, owner, name, advance string) edit {
		return edit{function, label + ":\n", fmt.Sprintf("\t{\nn := m.before(%s, %s, %s)\n%s\n\t}\n\t%s:\n", list, owner, name, advance, label)}
	}
	// replaced makes room for a function of engine/heap.go, which calls the original in rare cases.
	replaced := func(function string) edit { return edit{function, ") " + function + "(", ") full" + function + "("} }
	return []edit{
		search("fn1053", "l1", "globalVars", "v0", "v1", "v3 -= n; v2 += 16 * n"),               // find_global_var
		search("fn1018", "l37", "closureVars", "v9", "v2", "v3 += n; v10 += 8 * n"),             // resolve_scope_var
		search("fn684", "l32", "closureVars", "v1", "v7", "v5 += n; v2 += 8 * n"),               // add_module_variables
		search("fn684", "l40", "closureVars", "v1", "m.word(v11 + 12)", "v2 -= n; v5 += 8 * n"), // resolve_variables
		search("fn684", "l83", "closureVars", "v1", "m.word(v15 + 12)", "v5 += n; v2 += 8 * n"), // instantiate_hoisted_definitions
		search("fn995", "l3", "closureVars", "v6", "v2", "v7 -= n; v4 += 8 * n"),                // add_import
		search("fn465", "l1", "exportEntries", "v0", "v1", "v3 -= n; v2 += 20 * n"),             // find_export_entry
		search("counted_fn464", "l6", "exportedNames", "v1", "v11", "v4 -= n; v5 += 12 * n"),    // find_exported_name
		{"fn1658", "(v0 int32) {\n", "(v0 int32) {\nm.freed(v0)\n"},                             // free
		replaced("Xjs_malloc"), replaced("Xjs_malloc_rt"), replaced("Xjs_free_rt"),
		replaced("XJS_FreeValue"), replaced("XJS_FreeValueRT"),
	}
}

// dumpFlags matches where the engine asks whether to print a trace: before each instruction of a
// script, for example. Nothing sets those flags.
var dumpFlags = regexp.MustCompile(`(?m)^(\t+(t\d+) := int32\(load32\(m\.memory, (.*)\)\)\n)?` +
	`\t+(t\d+) := int32\(m\.memory\[uint64\(uint32\((\w+)\)\)\+75[34]\]\)\n`)

func dropDumps(source []byte) ([]byte, error) {
	const want = 260
	found := 0
	source = dumpFlags.ReplaceAllFunc(source, func(text []byte) []byte {
		found++
		m := dumpFlags.FindSubmatch(text)
		before, loaded, from, flags, runtime := m[1], m[2], m[3], m[4], m[5]
		if bytes.Equal(loaded, runtime) { // the line before only finds the runtime
			before, runtime = nil, from
		}
		return fmt.Appendf(nil, "%s_ = %s\n%s := i32(0)\n", before, runtime, flags)
	})
	if found != want {
		return nil, fmt.Errorf("%d places read the flags for traces, want %d", found, want)
	}
	return source, nil
}

var freeValue = regexp.MustCompile(`(?m)^\t+m\.XJS_FreeValue(?:RT)?\(\w+, (\w+)\)$`)

// inlineFrees saves the call for values that are no pointers. Go does not inline into functions as
// large as the interpreter.
func inlineFrees(source []byte) []byte {
	return freeValue.ReplaceAll(source, []byte("if uint64($1) >= firstPointer {\n$0\n\t}"))
}

// keepsMemory matches the uses of the module that cannot make its memory grow.
var keepsMemory = regexp.MustCompile(`m\.(?:memory[,\[)]|g0|lines\[|low\.|lowered\(|poll\(|Mark\(|depth)`)

// keepMemoryLocal has functions use a variable for the memory, which they set again after each call.
// Else Go reads the slice again after every write, and repeats checks of its bounds.
func keepMemoryLocal(source []byte) []byte {
	return wholeMethod.ReplaceAllFunc(source, func(text []byte) []byte {
		head, body, _ := bytes.Cut(text, []byte("\n"))
		if !bytes.Contains(body, []byte("m.memory,")) && !bytes.Contains(body, []byte("m.memory[")) || bytes.Contains(body, []byte("&m.memory")) {
			return text
		}
		out := fmt.Appendf(nil, "%s\nmem := m.memory\n", head)
		for line := range bytes.Lines(body) {
			out = append(out, bytes.ReplaceAll(line, []byte("m.memory"), []byte("mem"))...)
			if bytes.Contains(keepsMemory.ReplaceAll(line, nil), []byte("m.")) {
				out = append(out, "mem = m.memory\n"...)
			}
		}
		return out
	})
}

var wholeMethod = regexp.MustCompile(`(?ms)^func \(m \*Module\) .*?^\}$`)
