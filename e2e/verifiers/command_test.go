//go:build e2e

package verifiers

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/cli"
	"synod/internal/cli/command"
)

// Exit codes of synod.
const (
	exitUsage       = 2
	exitUnreachable = 5
)

// result is the end of a command.
type result struct {
	code           int
	stdout, stderr string
}

// runner prepares a run of synod in dir. Nothing in the caller's environment gives it a key or a state.
// As in a shell, the first argument may set a variable. rest has the other arguments.
func (w *world) runner(dir string, args []string) (r harness.Runner, rest []string) {
	env := []string{"HOME=" + dir, "TMPDIR=" + dir, "SYNOD_SERVER_DATA=" + w.server.Data, switchVariable + "=" + w.switchFile}
	if strings.Contains(args[0], "=") {
		env, args = append(env, args[0]), args[1:]
	}
	return harness.Runner{Dir: dir, Env: env, Timeout: commandTime}, args
}

func (w *world) execute(t *testing.T, dir string, args ...string) result {
	t.Helper()
	r, rest := w.runner(dir, args)
	stdout, stderr, code := r.Try(t, w.binary, rest...)
	if code < 0 {
		t.Fatalf("synod %s was killed:\n%s", strings.Join(args, " "), stderr)
	}
	return result{code, stdout, stderr}
}

// call is execute without a new process, whose start costs more than most verifications. It has no working
// directory of its own, so all paths must be absolute.
func (w *world) call(t *testing.T, dir string, args ...string) result {
	t.Helper()
	r, rest := w.runner(dir, args)
	variables := map[string]string{}
	for _, pair := range r.Env {
		name, value, _ := strings.Cut(pair, "=")
		variables[name] = value
	}
	ctx, cancel := context.WithTimeout(t.Context(), r.Timeout)
	defer cancel()
	var stdout, stderr strings.Builder
	env := command.Env{Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Getenv: func(name string) string { return variables[name] }}
	code := cli.Run(ctx, env, rest)
	if ctx.Err() != nil {
		t.Fatalf("synod %s has not ended within %v:\n%s", strings.Join(args, " "), r.Timeout, &stderr)
	}
	return result{code, stdout.String(), stderr.String()}
}

// synod runs a command that must succeed, and returns its JSON.
func (w *world) synod(t *testing.T, args ...string) any {
	t.Helper()
	r := w.execute(t, w.home, append(args, "-o", "json")...)
	if r.code != 0 {
		t.Fatalf("synod %s: exit code %d\n%s%s", strings.Join(args, " "), r.code, r.stdout, r.stderr)
	}
	return decode(r.stdout)
}

// file writes a file of the cell, and returns its path.
func (c *cell) file(name string, data []byte) string { return write(c.dir, name, data) }

// withKey adds the user's key to a command line.
func (c *cell) withKey(args ...string) []string {
	switch {
	case c.key.policy != nil:
		return c.withTrustFile(args)
	case c.key.absent || c.row.keyless != "":
		return args
	case c.key.blank:
		return append(args, "--service-cert", "")
	}
	return append(args, "--service-cert", c.file("trusted.pem", []byte(c.key.text)))
}

// withKeyVariable is withKey by the environment, where an empty value means that there is no key.
func (c *cell) withKeyVariable(args ...string) []string {
	if c.key.absent || c.key.blank || c.key.policy != nil {
		return c.withKey(args...)
	}
	return append([]string{"SYNOD_SERVICE_CERT=" + c.file("trusted.pem", []byte(c.key.text))}, args...)
}

// withFingerprint is withKey for a command that takes one fingerprint.
func (c *cell) withFingerprint(option string, args ...string) []string {
	if c.key.policy != nil {
		args = append(args, "--policy", c.file("trust.json", c.key.policy))
		if c.key.text == "" {
			return args
		}
	}
	if len(c.key.listed) > 1 {
		c.want = refused
	}
	if c.key.absent {
		return args
	}
	return append(args, option, c.key.fingerprints())
}

// command runs synod with the cell's directory as its home.
func (c *cell) command(args ...string) result {
	if c.inProcess {
		return c.call(c.t, c.dir, args...)
	}
	return c.execute(c.t, c.dir, args...)
}

// once runs a verifying command, and takes the verdict from its exit code.
func (c *cell) once(args ...string) result {
	r := c.command(slices.Concat(args, c.option)...)
	c.ended(r)
	return r
}

// ended records the end of a command. A crash, or a command line that the test got wrong, is no refusal.
func (c *cell) ended(r result) {
	c.output += r.stderr + r.stdout
	switch {
	case r.code != 0:
		c.verdict = refused
	case c.key.absent:
		c.verdict = consistent
	default:
		c.verdict = verified
	}
	mayBeUsage := (len(c.key.listed) != 1 && c.key.policy == nil) || c.option != nil
	if r.code < 0 || r.code > exitUnreachable || (r.code == exitUsage && !mayBeUsage) || strings.Contains(r.stderr, "\ngoroutine ") {
		c.fault("exit code %d is no refusal", r.code)
	}
	if strings.Contains(r.stderr, "Another operation") {
		c.fault("a busy server is no refusal")
	}
}

// twice runs a verifying command for text and for JSON, and returns both if the verdict is "verified".
func (c *cell) twice(args ...string) (text string, value any) {
	r := c.once(args...)
	first := c.verdict
	if (first == consistent && saysVerified(r.stdout+r.stderr)) || (first == refused && c.refusalSaysVerified(r.stdout)) {
		c.fault("the verdict is %q, but the text says verified", first)
	}
	if first == refused && r.stdout == "" {
		return "", nil // it has ended before it chose a format
	}
	value = decode(c.once(append(args, "-o", "json")...).stdout)
	if c.verdict != first {
		c.fault("the verdict is %q for text, but %q for JSON", first, c.verdict)
	}
	if c.verdict == refused && at(value, "verified") == true {
		c.fault("the JSON of a refusal says verified")
	}
	if c.verdict == consistent && at(value, "trusted") != nil {
		c.fault("the JSON names a trusted key, but the user has passed none")
	}
	if c.verdict != verified {
		return "", nil
	}
	return r.stdout + r.stderr, value
}

// verify is twice for a command that takes --service-cert, and must name the key that matched.
func (c *cell) verify(args ...string) (text string, value any) {
	text, value = c.twice(c.withKey(args...)...)
	if c.verdict == verified {
		c.claimNamed(text, value)
	}
	return text, value
}

// claimNamed reads the key that a command names as the trusted one.
func (c *cell) claimNamed(text string, value any) {
	fingerprint := cmp.Or(textAt(value, "trusted"), textAt(value, 0, "trusted"))
	if fingerprint == "" || !strings.Contains(text, fingerprint) {
		c.fault("text and JSON do not both name the trusted key")
	} else {
		c.claimTrusted(fingerprint)
	}
}
