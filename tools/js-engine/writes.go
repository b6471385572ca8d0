package main

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
)

// memory matches the module's memory, and the variable in which a method keeps it.
const memory = `(?:m\.memory|\bmem\b)`

var (
	// These are all statements by which translated code changes its memory.
	smallWrite = regexp.MustCompile(`^(\t+)(store(?:16|32|64)\(` + memory + `, |` + memory + `\[)`)
	bulkWrite  = regexp.MustCompile(`^(\t+)memory_(?:copy|fill|zero)\(` + memory + `, `)
	// These uses of the memory change nothing that a snapshot does not bring back.
	otherUse = regexp.MustCompile(`load(?:16|32|64)\(` + memory + `, |\bint(?:8|32|64)\(` + memory + `\[|len\(` + memory + `\)|` +
		`^\t+mem :?= m\.memory$|memory_grow\(&m\.memory, |^\tmemory_init\(m\.memory, data|^\tm\.memory = make\(|^\treturn &m\.memory$`)
	anyUse = regexp.MustCompile(memory)
	// helper matches the first line of a function of wasm2go that gets the memory from its caller.
	helper     = regexp.MustCompile(`^func \w+(?:\[.*\])?\(mem \*?\[\]byte, `)
	structTail = regexp.MustCompile(`(?s)(type Module struct \{\n.*?\n)\}\n`)
)

// markWrites makes translated code record each write to its memory, as engine/written.go describes.
// It fails at any use of the memory that it does not know, because a write without a record would
// stay for the next request.
func markWrites(source []byte) ([]byte, error) {
	var out bytes.Buffer
	inHelper := false
	for line := range bytes.Lines(source) {
		text := bytes.TrimSuffix(line, []byte("\n"))
		if inHelper || helper.Match(text) {
			inHelper = string(text) != "}"
			out.Write(line)
			continue
		}
		rest := text
		if m := smallWrite.FindSubmatch(text); m != nil {
			rest = text[len(m[0]):]
			fmt.Fprintf(&out, "%sm.lines[uint16((%s)>>lineBits)] = true\n", m[1], arguments(rest)[0])
		} else if m := bulkWrite.FindSubmatch(text); m != nil {
			rest = text[len(m[0]):]
			list := arguments(rest)
			fmt.Fprintf(&out, "%sm.Mark(%s, %s)\n", m[1], list[0], list[len(list)-1])
		}
		// The record evaluates an address once more, so it must not call or read anything.
		writes := len(rest) < len(text)
		if writes && (bytes.Contains(rest, []byte("m.")) || anyUse.Match(rest)) || usesMemory(rest) {
			return nil, fmt.Errorf("unknown use of the memory: %s", bytes.TrimSpace(text))
		}
		out.Write(line)
	}
	at := structTail.FindSubmatchIndex(out.Bytes())
	if at == nil {
		return nil, errors.New("want the type Module in the translated code")
	}
	// At the end, the garbage collector does not read it.
	return bytes.Join([][]byte{out.Bytes()[:at[3]], []byte("\twritten\n"), out.Bytes()[at[3]:]}, nil), nil
}

// usesMemory reports whether a text does something with the memory that otherUse does not allow.
func usesMemory(text []byte) bool {
	return bytes.Contains(text, []byte("mem")) && anyUse.Match(otherUse.ReplaceAll(text, nil))
}

// arguments splits a text at its commas, up to the first bracket that closes nothing in it.
func arguments(text []byte) (list [][]byte) {
	depth, from := 0, 0
	for i, c := range text {
		switch c {
		case '(', '[':
			depth++
		case ')', ']':
			depth--
		}
		if depth < 0 || depth == 0 && c == ',' {
			list, from = append(list, bytes.TrimSpace(text[from:i])), i+1
		}
		if depth < 0 {
			break
		}
	}
	return list
}
