package serve

import (
	"io"
	"log/slog"
	"testing"
	"time"

	"synod/internal/node/logfmt"
)

// TestPromisedFlagsKeepTheirMeaning keeps the command line of every node, native applications
// included, and its exit codes: scripts and CCF's own tools rely on them.
func TestPromisedFlagsKeepTheirMeaning(t *testing.T) {
	none := options{level: slog.LevelInfo}
	with := func(set func(*options)) options {
		o := none
		o.config = "node.json"
		set(&o)
		return o
	}
	for _, c := range []struct {
		args []string
		want options
		code int
	}{
		{[]string{"--config", "node.json"}, with(func(*options) {}), 0},
		{[]string{"-c", "node.json"}, with(func(*options) {}), 0},
		{[]string{"-c=node.json", "--config-timeout", "5s"}, with(func(o *options) { o.timeout = 5 * time.Second }), 0},
		{[]string{"-c", "node.json", "--check"}, with(func(o *options) { o.check = true }), 0},
		{[]string{"-c", "node.json", "--log-level", "trace"}, with(func(o *options) { o.level = logfmt.LevelTrace }), 0},
		{[]string{"-c", "node.json", "--log-level", "debug"}, with(func(o *options) { o.level = slog.LevelDebug }), 0},
		{[]string{"-c", "node.json", "--log-level", "info"}, with(func(*options) {}), 0},
		{[]string{"-c", "node.json", "--log-level", "fail"}, with(func(o *options) { o.level = logfmt.LevelFail }), 0},
		{[]string{"-c", "node.json", "--log-level", "fatal"}, with(func(o *options) { o.level = logfmt.LevelFatal }), 0},
		{[]string{"-c", "node.json", "--log-level", "loud"}, options{}, 105},
		{[]string{"-c", "node.json", "--published-host", "node0.example.com"}, with(func(o *options) { o.host = "node0.example.com" }), 0},
		{[]string{"-c", "node.json", "--enclave-log-level", "debug"}, with(func(o *options) { o.level = slog.LevelDebug }), 0},
		{[]string{"-c", "node.json", "--enclave-file", "app.so"}, with(func(o *options) { o.enclaveFile = "app.so" }), 0},
		{[]string{"-c", "node.json", "--snp-security-context-dir-var", "DIR"}, with(func(o *options) { o.contextVariable = "DIR" }), 0},
		{[]string{"--version"}, options{}, 0},
		{[]string{"-v"}, options{}, 0},
		{[]string{"--help"}, options{}, 0},
		{[]string{"-h"}, options{}, 0},
		{nil, options{}, 106},
		{[]string{"--no-such-flag"}, options{}, 109},
		{[]string{"-c", "node.json", "more"}, options{}, 109},
	} {
		got, code, done := parseArgs(c.args, io.Discard)
		if code != c.code || done != (c.want.config == "") || !done && got != c.want {
			t.Errorf("%q: got %+v, exit code %d, done %v; want %+v, exit code %d", c.args, got, code, done, c.want, c.code)
		}
	}
	if code := Run(nil, []string{"--config", t.TempDir() + "/none.json"}, io.Discard); code != 103 {
		t.Errorf("without its configuration's file a node exits with %d, want 103", code)
	}
}

// TestPromisedVariablesKeepTheirMeaning keeps the variables of a node's environment.
func TestPromisedVariablesKeepTheirMeaning(t *testing.T) {
	t.Setenv("SYNOD_PUBLISHED_HOST", "node0.example.com")
	t.Setenv("SYNOD_FETCH_MISSING_FILES", "true")
	want := options{config: "node.json", level: slog.LevelInfo, host: "node0.example.com", fetch: "true"}
	if got, _, _ := parseArgs([]string{"-c", "node.json"}, io.Discard); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
