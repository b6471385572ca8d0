package telemetry

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Line is one line of a node's log.
type Line struct {
	Node   int       `json:"node"` // ordinal
	Time   time.Time `json:"time"`
	Level  string    `json:"level"`         // trace, debug, info, fail, fatal
	Tag    string    `json:"tag,omitempty"` // app, js, gov, …
	Source string    `json:"source,omitempty"`
	Text   string    `json:"text"`
	// Exception is set if the line reports an exception that the application did not catch.
	Exception bool `json:"exception,omitempty"`
}

// levels are the log levels of a node, least severe first (CCF: include/ccf/ds/logger_level.h).
var levels = []string{"trace", "debug", "info", "fail", "fatal"}

// severity returns the rank of a level. An unknown level has the lowest.
func severity(level string) int {
	return max(slices.Index(levels, level), 0)
}

// IsLevel reports whether level is a log level of nodes.
func IsLevel(level string) bool {
	return slices.Contains(levels, level)
}

// appTag is the tag of what an application logs.
const appTag = "app"

// trace matches an exception that is logged with its details, as in CCF: the reason, then the stack.
var trace = regexp.MustCompile(`: (    at |<no trace>$)`)

// reportsException recognises the forms in which nodes log an uncaught exception, or the panic of a Go
// application.
func (l Line) reportsException() bool {
	if l.Tag == "" {
		return strings.HasPrefix(l.Text, "the application panicked") || strings.HasPrefix(l.Text, "an application index panicked")
	}
	return l.Tag == appTag && (strings.HasPrefix(l.Text, "Uncaught exception in ") || l.Level == "fail" && trace.MatchString(l.Text))
}

// Parse parses a log line in one of CCF's two formats (CCF: include/ccf/ds/logger.h):
//
//	2026-11-27T11:43:42.744553Z        100 [info ][js] src/file.cpp:61   | text
//	{"h_ts":"…","level":"info","tag":"js","file":"…","number":61,"msg":"text"}
//
// A line in another format, such as a stack trace, becomes a Line that has only Text.
func Parse(text string) Line {
	if strings.HasPrefix(text, "{") {
		if l, ok := parseJSON(text); ok {
			return l
		}
	}
	if l, ok := parseText(text); ok {
		return l
	}
	return Line{Text: text}
}

func parseText(text string) (Line, bool) {
	head, message, ok := strings.Cut(text, " | ")
	if !ok {
		return Line{}, false
	}
	stamp, rest, ok := strings.Cut(head, " ")
	if !ok {
		return Line{}, false
	}
	at, err := time.Parse(time.RFC3339Nano, stamp)
	if err != nil {
		return Line{}, false
	}
	_, rest, ok = strings.Cut(rest, "[")
	if !ok {
		return Line{}, false
	}
	level, rest, ok := strings.Cut(rest, "]")
	if !ok {
		return Line{}, false
	}
	l := Line{Time: at, Level: strings.TrimSpace(level), Text: message}
	if tagged, ok := strings.CutPrefix(rest, "["); ok {
		if l.Tag, rest, ok = strings.Cut(tagged, "]"); !ok {
			return Line{}, false
		}
	}
	l.Source = strings.TrimSpace(rest)
	return l, IsLevel(l.Level)
}

func parseJSON(text string) (Line, bool) {
	var in struct {
		Time  string `json:"h_ts"`
		Level string `json:"level"`
		Tag   string `json:"tag"`
		File  string `json:"file"`
		Text  string `json:"msg"`
	}
	if json.Unmarshal([]byte(text), &in) != nil {
		return Line{}, false
	}
	at, err := time.Parse(time.RFC3339Nano, in.Time)
	if err != nil || !IsLevel(in.Level) {
		return Line{}, false
	}
	return Line{Time: at, Level: in.Level, Tag: in.Tag, Source: in.File, Text: strings.TrimSuffix(in.Text, "\n")}, true
}
