package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/app"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/tee"
	"synod/internal/store/secrets"
	"synod/internal/trust"
)

// simulatedRoot signs the simulated CPUs of all tests, because its RSA keys take long to make.
var simulatedRoot = sync.OnceValue(func() *simulated.Root { return testkit.Must(simulated.NewRoot()) })

// consortium is one member, and services on simulated CPUs in the working directory.
type consortium struct {
	t    *testing.T
	root *simulated.Root
	env  map[string]string
	// configure changes the settings of the next nodes; may be nil.
	configure func(*config.Attestation)
	// address is where the next nodes serve clients; may be empty.
	address string
	// adjust changes any other setting of theirs; may be nil.
	adjust func(dir string, cfg *config.Config)
	// release is the version of the next nodes; may be empty.
	release string
	// native makes their application; may be nil.
	native func() *app.App
}

func (c *consortium) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *consortium) try(line string) (output string, code int) {
	var out bytes.Buffer
	env := command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Getenv: func(name string) string { return c.env[name] }, Roots: c.root}
	ctx := c.t.Context()
	if c.root != nil {
		ctx = trust.WithRoots(ctx, c.root) // for commands that connect with a policy
	}
	code = Run(ctx, env, strings.Fields(line))
	return out.String(), code
}

// run runs a command, and returns the groups of the pattern that its output must match.
func (c *consortium) run(want int, line, pattern string) []string {
	c.t.Helper()
	out, code := c.try(line)
	found := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if code != want || found == nil {
		c.t.Fatalf("%s: got exit code %d and\n%s\nwant %d and %q", line, code, out, want, pattern)
	}
	return found
}

func (c *consortium) await(line, text string) {
	c.t.Helper()
	tick, end := time.NewTicker(5*time.Millisecond), time.After(time.Minute)
	defer tick.Stop()
	for {
		out, code := c.try(line)
		if code == 0 && strings.Contains(out, text) {
			return
		}
		select {
		case <-tick.C:
		case <-end:
			c.t.Fatalf("%s: got %s, want %q", line, out, text)
		}
	}
}

func (c *consortium) machine(code byte) tee.Machine {
	chip, err := c.root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}})
	c.must(err)
	guest, err := fakesnp.New(c.root, chip, simulated.Guest{Measurement: [48]byte{code}}, "package policy\n", c.t.TempDir())
	c.must(err)
	return guest.Machine()
}

// node runs a node with its files in dir. Later commands talk to it.
func (c *consortium) node(dir, command string, machine tee.Machine) (stop func()) {
	c.t.Helper()
	stop, address := c.startNode(dir, command, machine)
	c.env["SYNOD_URL"], c.env["SYNOD_SERVICE_CERT"] = "https://"+address, dir+"/cert.pem"
	c.await("member list", "")
	return stop
}

// newShareHolder writes the files of member keygen, but with a prepared encryption key.
func (c *consortium) newShareHolder(name string) {
	c.t.Helper()
	c.run(0, "member keygen --enc-key=false --curve secp256r1 --name "+name, "")
	private, public, err := preparedkeys.Of(c.t).NextPEM()
	c.must(err)
	c.must(os.WriteFile(name+"_enc_privk.pem", []byte(private), 0o600))
	c.must(os.WriteFile(name+"_enc_pubk.pem", []byte(public), 0o600))
}

func (c *consortium) startNode(dir, command string, machine tee.Machine) (stop func(), address string) {
	c.t.Helper()
	c.must(os.MkdirAll(dir, 0o700))
	cfg, err := config.Parse(fmt.Appendf(nil, `{
  "network": {"node_to_node_interface": {"bind_address": "127.0.0.1:0"}, "rpc_interfaces": {"main": {"bind_address": %[3]q}}},
  "command": {"service_certificate_file": "%[1]s/cert.pem", %[2]s},
  "ledger": {"directory": "%[1]s/ledger"}, "snapshots": {"directory": "%[1]s/snapshots"}, "output_files": {"pid_file": "%[1]s/pid"}}`, dir, command, cmp.Or(c.address, "127.0.0.1:0")))
	c.must(err)
	cfg.NodeCertificate.CurveID = string(identity.Secp256r1) // it verifies ten times faster than the default
	if c.configure != nil {
		c.configure(&cfg.Attestation)
	}
	if c.adjust != nil {
		c.adjust(dir, cfg)
	}
	options := node.Options{Config: cfg, Logger: slog.New(slog.DiscardHandler), Version: cmp.Or(c.release, "test"), Machine: machine, KeysOfTest: preparedkeys.Of(c.t).Next}
	if c.native != nil {
		options.App = c.native()
	}
	n, err := node.Start(options)
	c.must(err)
	ctx, cancel := context.WithCancel(c.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	stop = sync.OnceFunc(func() { cancel(); c.must(<-ended) })
	c.t.Cleanup(stop)
	return stop, n.Address("main")
}

func (c *consortium) recover(dir, ledger string, machine tee.Machine) (stop func()) {
	c.t.Helper()
	c.must(os.CopyFS(filepath.Join(dir, "ledger"), os.DirFS(ledger)))
	return c.node(dir, `"type": "Recover", "recover": {"previous_service_identity_file": "lost/cert.pem"}`, machine)
}

func TestShareFromHardwareNeedsACheckedRecovery(t *testing.T) {
	tier.Check(t)
	t.Chdir(t.TempDir())
	c := &consortium{t: t, root: simulatedRoot(), env: map[string]string{"XDG_STATE_HOME": "state"}}
	c.run(0, "member keygen --name m --enc-key", "")
	c.run(0, "user keygen --name u", "")
	c.must(os.WriteFile("constitution.js", []byte(constitutions.Default()), 0o600))
	stop := c.node("lost", `"type": "Start", "start": {"constitution_files": ["constitution.js"],
  "members": [{"certificate_file": "m_cert.pem", "encryption_public_key_file": "m_enc_pubk.pem"}]}`, c.machine('a'))
	c.run(0, "member activate --as m --charter none", "")
	cert, err := os.ReadFile("lost/cert.pem")
	c.must(err)
	c.must(os.WriteFile("open.json", fmt.Appendf(nil, `{"actions":[{"name":"transition_service_to_open","args":{"next_service_identity":%q}}]}`, cert), 0o600))
	c.run(0, "proposal create open.json --as m --vote", "")
	c.run(0, "attest policy "+c.env["SYNOD_URL"]+" --out policy.json", "")
	c.run(0, "proposal create --action set_bound_shares --arg bound=true --as m --vote", "")
	c.must(os.CopyFS("cut", os.DirFS("lost/ledger")))
	c.run(0, "user add u_cert.pem --as m", "")
	stop()

	const unchecked, checked = " --as m --previous-identity lost/cert.pem", " --as m --previous-identity lost/cert.pem --policy policy.json"
	refused := func(flags, why string) []string {
		t.Helper()
		c.run(command.ExitUnverified, "recovery open"+flags, why)
		c.run(command.ExitUnverified, "recovery share get --out share"+flags, why)
		return c.run(command.ExitUnverified, "recovery share submit"+flags, why)
	}
	stop = c.recover("virtual", "lost/ledger", tee.Virtual())
	refused(unchecked, "on hardware, so the recovering node must prove its code")
	c.must(os.WriteFile("unmarked", make([]byte, secrets.ShareSize), 0o600))
	c.run(command.ExitUnverified, "recovery share submit --share unmarked"+unchecked, "the lost service ran on hardware")
	refused(checked, "evidence of the founding statement is refused")
	c.run(command.ExitUnverified, approve+unchecked, "must prove its code")
	c.run(command.ExitUnverified, approve+checked, "evidence of the founding statement is refused")
	stop()

	stop = c.recover("other", "lost/ledger", c.machine('b'))
	refused(checked, "measurement is not in the policy")
	c.run(command.ExitUnverified, approve+checked, "measurement is not in the policy")
	stop()

	stop = c.recover("short", "cut", c.machine('a'))
	lost := refused(checked, `(?s)transactions would be lost.*--accept-loss (\d+)`)[1]
	changes := c.run(command.ExitUnverified, "recovery open --accept-loss "+lost+checked, `(?s)the user "\w+" is removed.*( --accept-changes \w+)`)[1]
	c.run(0, "recovery open --accept-loss "+lost+changes+checked, `users +\w+ \(CHANGED since`)
	stop()

	stop = c.recover("whole", "lost/ledger", c.machine('a'))
	c.run(command.ExitUnverified, "recovery share submit --as m --policy policy.json --previous-identity other/cert.pem", "not that of your copy")
	c.run(command.ExitUnverified, "recovery open --as m --policy policy.json --previous-identity whole/cert.pem", "both certificates have the same key")
	c.run(command.ExitFailed, "recovery open --anchor policy.json"+checked, "policy.json is not a file for --anchor")
	c.must(os.WriteFile("foreign.json", []byte(`{"version":1,"service_key":"aa","statement":"bb","since":1,"committed":"2.17"}`), 0o600))
	c.run(command.ExitUnverified, "recovery open --anchor foreign.json"+checked, "the file of --anchor is for another key")
	c.run(command.ExitUnverified, "recovery open --anchor foreign.json --accept-loss 17"+checked, "has no record of its rules")
	c.run(0, "recovery open"+checked, `(?s)snapshot +none\n.*users +\w+ \(as you saw it last\)\nshares +\w+ \(as you saw it last\)`)
	c.run(0, "recovery share get --out share"+checked, "")
	if text, err := os.ReadFile("share"); err != nil || !bytes.HasPrefix(text, []byte(`{"encryptedShare":`)) {
		t.Errorf("the file of share get: got %d bytes, %v, want an encrypted share", len(text), err)
	}
	c.run(0, "recovery share submit --as m --share share", "End of recovery procedure initiated")
	c.await("recovery status", "the service is open")
	c.run(command.ExitUnverified, "trust sign --as m", "must prove its code")
	c.run(0, "trust sign"+checked, hasSigned)
	c.run(0, "trust write --out trust.json", "the file lists no allowed code")
	stop()

	// With evidence, the member needs nothing but its own files.
	c.must(os.CopyFS("again/ledger", os.DirFS("whole/ledger")))
	c.node("again", `"type": "Recover", "recover": {"previous_service_identity_file": "whole/cert.pem"}`, c.machine('a'))
	c.run(0, approve+"--as m --service-cert whole/cert.pem --policy policy.json", "(?s)the node's evidence satisfies your policy.*"+approved)
}
