package thrown

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	// framesMax is how many frames of a stack trace are described.
	framesMax = 8
	// textMax bounds the message and each file name of a description, in bytes.
	textMax = 500
	// traceMax bounds the part of a stack trace that is read, in bytes.
	traceMax = 8 << 10
	// library is the module synod:db. The line that called it says more than its own lines.
	library = "synod/db.js"
	// libraryFramesMax is how many of its frames are passed over.
	libraryFramesMax = 16
)

// Types of failures for which the script has thrown nothing.
const (
	TimeLimit    = "Time limit"
	NeverSettles = "Promise never settles"
)

// Exception describes an uncaught exception.
type Exception struct {
	// Type is the class of the error, or "Thrown value" for something that is no error.
	Type string `json:"type"`
	// Stack has the innermost place first.
	Stack []Place `json:"stack,omitempty"`
	// Message can have private data. It is empty unless members allow log_exception_details.
	Message string `json:"message,omitempty"`
}

// Place is a line of a source file, counted from 1.
type Place struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

// Error returns the type and the innermost place, never the message.
func (e *Exception) Error() string {
	if len(e.Stack) == 0 {
		return e.Type
	}
	return e.Type + " at " + e.Stack[0].File + ":" + strconv.Itoa(e.Stack[0].Line)
}

var (
	builtIn = []string{"Error", "AggregateError", "EvalError", "InternalError", "RangeError", "ReferenceError", "SyntaxError", "TypeError", "URIError"}
	frame   = regexp.MustCompile(`(?m)^ +at (.*) \((.+):(\d{1,9})\)$`)
	derived = regexp.MustCompile(`^(?:export )?(?:class (\w+)|var (\w+) = class(?: \w+)?) extends (\w+)`)
	class   = regexp.MustCompile(`^[A-Z]\w{0,63}$`)
)

// Describe describes an exception by its text and its stack trace. module returns the public source of a
// module. The description has the text only if withMessage is true.
func Describe(reason, trace string, withMessage bool, module func(name string) ([]byte, bool)) *Exception {
	e := &Exception{Type: "Thrown value"}
	name, _, _ := strings.Cut(reason, ":")
	if i := slices.Index(builtIn, name); i >= 0 {
		e.Type = builtIn[i]
	} else if trace != "" {
		e.Type = "Error"
	}
	if withMessage {
		e.Message = short(reason)
	}
	tables := map[string]lineTable{}
	for _, f := range frame.FindAllStringSubmatch(trace[:min(len(trace), traceMax)], libraryFramesMax+framesMax) {
		function, file := f[1], f[2]
		line, _ := strconv.Atoi(f[3]) // at most nine digits
		source, ok := module(file)
		if !ok || line > bytes.Count(source, []byte("\n"))+1 {
			continue
		}
		if e.Type == "Error" && declares(source, name) {
			e.Type = short(name)
		}
		if own := errorClassAt(source, line, e.Type); len(e.Stack) == 0 && own != "" && (function == own || function == "<anonymous>") {
			e.Type = own // the constructor of the error, which is not where it was thrown
			continue
		}
		if _, known := tables[file]; !known {
			tables[file] = tableOf(source)
		}
		at := tables[file].source(Place{strings.TrimPrefix(file, "/"), line})
		e.Stack = append(e.Stack, Place{short(at.File), at.Line})
	}
	caller := slices.IndexFunc(e.Stack, func(p Place) bool { return p.File != library })
	e.Stack = e.Stack[max(caller, 0):]
	e.Stack = e.Stack[:min(len(e.Stack), framesMax)]
	return e
}

// errorClassAt returns the name of the class to which a line belongs, if this extends base or a built-in error.
// The class begins with the last line that is not indented.
func errorClassAt(source []byte, line int, base string) string {
	var head []byte
	for text := range bytes.Lines(source) {
		if line--; line < 0 {
			break
		}
		if text[0] > ' ' && text[0] != '}' {
			head = text[:min(len(text), textMax)]
		}
	}
	m := derived.FindStringSubmatch(string(head))
	if m == nil || m[3] != base && !slices.Contains(builtIn, m[3]) {
		return ""
	}
	return m[1] + m[2]
}

// declares reports whether a module has a derived class with this name.
func declares(source []byte, name string) bool {
	return class.MatchString(name) &&
		(bytes.Contains(source, []byte("class "+name+" extends ")) || bytes.Contains(source, []byte(" "+name+" = class extends ")))
}

// short returns a copy of the beginning of a text, which does not keep the whole in memory.
func short(text string) string {
	if len(text) > textMax {
		return strings.ToValidUTF8(text[:textMax], "") + "…"
	}
	return strings.Clone(text)
}
