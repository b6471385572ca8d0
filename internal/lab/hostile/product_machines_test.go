package hostile

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"synod/internal/cli"
	clicommand "synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/member/records"
	"synod/internal/trust"
)

// result is what a person sees of a command.
type result struct {
	code int
	text string
}

type failedCommand struct{ result }

func (e failedCommand) Error() string { return "exit code " + strconv.Itoa(e.code) + ": " + e.text }

// err returns nil if the command has done its part, also if other members are missing. Keepers poll only in a move of their
// own, so they confirm no vote for a ban while the command runs.
func (r result) err() error {
	isCast := r.code == clicommand.ExitUnverified && strings.Contains(r.text, "your vote is cast, but no keeper has confirmed it")
	if r.code == clicommand.ExitOK || r.code == clicommand.ExitUndecided || isCast {
		return nil
	}
	return failedCommand{r}
}

// hinted returns the value that a refusal's hint has for a flag, or "".
func (r result) hinted(flag string) string {
	found := regexp.MustCompile(flag + ` (\w+)`).FindStringSubmatch(r.text)
	if found == nil {
		return ""
	}
	return found[1]
}

var machineWords = regexp.MustCompile(`have voted to ban|have never allowed this machine|have banned this machine`)

// warnsOfMachine reports whether a refusal has words that a member does not know from ordinary recoveries.
func (r result) warnsOfMachine() bool { return machineWords.MatchString(r.text) }

// synod runs a command on the machine with the directory dir. The host leads the network's address to a service.
func (n *network) synod(dir string, s *service, args ...string) result {
	return n.synodWith(func() {}, dir, s, args...)
}

// screen is a standard output that calls a function after each write.
type screen struct {
	io.Writer
	shown func()
}

func (s screen) Write(b []byte) (int, error) {
	defer s.shown()
	return s.Writer.Write(b)
}

// synodWith calls shown whenever the command has printed.
func (n *network) synodWith(shown func(), dir string, s *service, args ...string) result {
	n.front.route(s.clients.address())
	variables := map[string]string{"XDG_STATE_HOME": dir, "SYNOD_URL": "https://" + n.front.address(), "SYNOD_POLICY": n.trustFile()}
	var out syncBuffer
	env := clicommand.Env{Stdin: strings.NewReader(""), Stdout: screen{&out, shown}, Stderr: &out, Getenv: func(name string) string { return variables[name] }, Roots: n.root}
	code := cli.Run(trust.WithRoots(n.ctx, n.root), env, args)
	r := result{code, string(out.take())}
	n.logf("  %s$ synod %s: exit code %d", filepath.Base(dir), strings.ReplaceAll(strings.Join(args, " "), n.dir, ""), code)
	return r
}

// as runs a command of a member on its own machine.
func (n *network) as(m *person, s *service, args ...string) result {
	return n.synod(n.homes[m].dir, s, append(args, "--as", n.keysOf(m))...)
}

// keysOf returns the value of --as.
func (n *network) keysOf(m *person) string {
	name := filepath.Join(n.homes[m].dir, "key")
	files := map[string]string{"_cert.pem": m.cert, "_privk.pem": m.key, "_enc_privk.pem": testkit.Must(identity.KeyPEM(m.decryption))}
	for suffix, text := range files {
		check(os.WriteFile(name+suffix, []byte(text), 0o600))
	}
	return name
}

func (n *network) trustFile() string { return filepath.Join(n.dir, "trust.json") }

// handOutTrustFile gives members the file that they use from then on. Nobody renews it.
type handOutTrustFile struct{}

func (handOutTrustFile) play(n *network) {
	file, err := records.TrustFile(n.ctx, n.current.direct, n.code)
	if n.must("members get a trust file", err) {
		check(os.WriteFile(n.trustFile(), testkit.Must(file.Policy.Encode()), 0o600))
	}
}
