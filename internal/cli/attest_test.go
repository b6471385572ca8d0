package cli

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/cli/attestcmd"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/trust/evidence"
)

// attestedNode starts a service of one node on a simulated SEV-SNP machine, in a new working
// directory, and returns its address.
func attestedNode(t *testing.T, root *simulated.Root, changes ...func(*fakesnp.Guest)) string {
	t.Helper()
	t.Chdir(t.TempDir())
	chip, err := root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}})
	if err != nil {
		t.Fatal(err)
	}
	guest, err := fakesnp.New(root, chip, simulated.Guest{Measurement: [48]byte{0xaa}}, "package policy\n", "guest")
	if err != nil {
		t.Fatal(err)
	}
	for _, change := range changes {
		change(guest)
	}
	member, err := identity.NewMember("member0", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"member0_cert.pem": member.CertPEM, "constitution.js": constitutions.Default(), "node.json": `{
  "network": {"node_to_node_interface": {"bind_address": "127.0.0.1:0"},
    "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:0", "endorsement": {"authority": "Service"}}}},
  "command": {"type": "Start", "start": {"constitution_files": ["constitution.js"], "members": [{"certificate_file": "member0_cert.pem"}]}},
  "output_files": {"rpc_addresses_file": "rpc.json"}}`} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := config.Load("node.json", 0)
	if err != nil {
		t.Fatal(err)
	}
	n, err := node.Start(node.Options{Config: cfg, Logger: slog.New(slog.DiscardHandler), Version: "test", Machine: guest.Machine()})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("node: %v", err)
		}
	})
	var addresses map[string]string
	text, err := os.ReadFile("rpc.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &addresses); err != nil {
		t.Fatal(err)
	}
	url := "https://" + addresses["main"]
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		_, _, err = attestcmd.Fetch(ctx, &command.Conn{URL: url}, nil)
		if _, missing := os.Stat("service_cert.pem"); err == nil && missing == nil {
			return url
		}
		select {
		case <-tick.C:
		case err := <-ended:
			t.Fatalf("node: %v", err)
		}
	}
}

// command runs a command that trusts more roots than a release.
func runCommand(t *testing.T, roots snp.Roots, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	env := command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Getenv: func(string) string { return "" }, Roots: roots}
	code = Run(t.Context(), env, args)
	return out.String(), errs.String(), code
}

func TestZeroHostDataIsAcceptedWithAWarning(t *testing.T) {
	tier.Check(t)
	root, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	url := attestedNode(t, root, func(g *fakesnp.Guest) {
		g.Image.HostData = [32]byte{}
		if err := os.Remove("guest/security-policy-base64"); err != nil {
			t.Fatal(err)
		}
	})
	for _, x := range []struct{ args, want string }{
		{"attest policy " + url + " --out policy.json", "warning: the policy file allows nodes on which the host data is zero"},
		{"identity verify " + url + " --policy policy.json", "\nwarning: the host data is zero"},
		{"identity verify " + url + " --service-cert service_cert.pem -o json", `"warning": "the host data is zero`},
	} {
		if out, errs, code := runCommand(t, root, strings.Fields(x.args)...); code != 0 || !strings.Contains(out+errs, x.want) {
			t.Errorf("%s: got %d %s%s, want 0 and %s", x.args, code, out, errs, x.want)
		}
	}
}

func TestSimulatedNodeVerifiesOnlyUnderTheTestRootAndItsPolicy(t *testing.T) {
	tier.Check(t)
	root, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	url := attestedNode(t, root)
	if out, errs, code := runCommand(t, root, "attest", "policy", url, "--out", "policy.json"); code != 0 || !strings.Contains(errs, "does not prove that it is right") {
		t.Fatalf("attest policy: got %d %s%s, want 0 and a warning", code, out, errs)
	}
	out, errs, code := runCommand(t, root, "identity", "verify", url, "--policy", "policy.json", "--service-cert", "service_cert.pem")
	if code != 0 || !strings.Contains(out, "\nverified: the hardware proves code that the policy allows\n") || strings.Contains(out, "warning") {
		t.Fatalf("identity verify: got %d %s%s, want 0 and no warning", code, out, errs)
	}
	var steps []string
	for line := range strings.Lines(out) {
		if name, ok := strings.CutPrefix(line, "ok            "); ok {
			name, _, _ = strings.Cut(strings.TrimSpace(name), ":")
			steps = append(steps, name)
		}
	}
	const all = "certificate, node key, report, chain, signature, guest policy, chip, host data, measurement, TCB version, report data, fresh, key origin, ceiling, join policy, nodes, constitution, application"
	if got := strings.Join(steps, ", "); got != all {
		t.Errorf("steps:\n got %s\nwant %s", got, all)
	}

	// Without the test root, as in a release.
	for _, args := range [][]string{{"identity", "verify", url, "--policy", "policy.json"}, {"attest", "policy", url}} {
		if out, errs, code := runCommand(t, nil, args...); code != command.ExitUnverified || !strings.Contains(errs, "refused: chain: ") {
			t.Errorf("%s: got %d %s%s, want the simulated chip refused", args, code, out, errs)
		}
	}

	n := &command.Conn{URL: url, Timeout: time.Minute}
	responses, _, err := attestcmd.Fetch(t.Context(), n, nil)
	if err != nil {
		t.Fatal(err)
	}
	earlier, _, err := attestcmd.Fetch(t.Context(), n, nil)
	if err != nil {
		t.Fatal(err)
	}
	written, err := os.ReadFile("policy.json")
	if err != nil {
		t.Fatal(err)
	}
	text := string(written)
	hostData := text[strings.Index(text, `"host_data"`):][:200]
	hostData = hostData[strings.Index(hostData, `"value": "`)+10:][:64]
	// verdict is that on the recorded responses, after a change of the policy.
	verdict := func(from, to string, change func(*evidence.Answers)) string {
		t.Helper()
		changed := strings.Replace(text, from, to, 1)
		if changed == text && from != to {
			t.Fatalf("the policy has no %s", from)
		}
		p, err := evidence.ParsePolicy([]byte(changed))
		if err != nil {
			t.Fatal(err)
		}
		a := *responses
		if change != nil {
			change(&a)
		}
		r := evidence.Service(&a, evidence.Trusted{}, evidence.Options{Policy: p, Roots: root})
		for _, s := range r.Steps {
			if s.Name == "report data" && s.Result == evidence.Failed && bytes.Equal(a.Nonce, responses.Nonce) {
				t.Errorf("%s: got also %q, want no failure of the right nonce", r.Verdict, s.Text)
			}
		}
		return r.Verdict
	}
	other := strings.Repeat("0", 64)
	member, err := os.ReadFile(filepath.Join("member0_cert.pem"))
	if err != nil {
		t.Fatal(err)
	}
	section := func(name string) string { // the begin of a section up to its first value
		at := strings.Index(text, `"`+name+`"`)
		return text[at:][:strings.Index(text[at:], `"value": "`)+10+64]
	}
	replaced := func(name string) string { s := section(name); return s[:len(s)-64] + other }
	for name, tc := range map[string]struct {
		from, to string
		change   func(*evidence.Answers)
		want     string
	}{
		"as recorded":          {"", "", nil, "verified: "},
		"another service":      {section("service_keys"), replaced("service_keys"), nil, "refused: certificate: the policy names other keys"},
		"another security":     {hostData, other, nil, "refused: host data: "},
		"another measurement":  {`"value": "aa00`, `"value": "ab00`, nil, "refused: measurement: "},
		"newer firmware":       {`"snp": 24`, `"snp": 25`, nil, "refused: TCB version: reported TCB"},
		"another constitution": {section("constitution"), replaced("constitution"), nil, "refused: constitution: "},
		"an application": {"", "", func(a *evidence.Answers) {
			a.Endpoints = json.RawMessage(`{"endpoints":{"/x":{"get":{"js_module":"x.js"}}}}`)
		}, "refused: application: "},
		"a node key of another": {"", "", func(a *evidence.Answers) { a.NodeCertificate = string(member) }, "refused: certificate: this key did not sign"},
		"evidence of another": {"", "", func(a *evidence.Answers) {
			a.Attestation = bytes.Replace(a.Attestation, []byte(`"node_id":"`), []byte(`"node_id":"ff`), 1)
		}, "refused: node key: the evidence is of node ff"},
		"replayed evidence": {"", "", func(a *evidence.Answers) { a.Nonce = []byte("another nonce") }, "refused: report data: another nonce"},
		"virtual nodes may join": {"", "", func(a *evidence.Answers) {
			a.JoinPolicy = json.RawMessage(`{"virtual":{"hostData":["` + other + `"],"measurements":["x"]}}`)
		}, "refused: join policy: virtual nodes may join"},
		"other code may join": {"", "", func(a *evidence.Answers) {
			a.JoinPolicy = json.RawMessage(`{"snp":{"hostData":{"` + other + `":""}}}`)
		}, "refused: join policy: the service admits host data 0000"},
		"no record of the key's holders": {"", "", func(a *evidence.Answers) { a.KeyHolders = nil }, "not verified: the origin of the keys is unproven: the node shows no record"},
		"a replayed record":              {"", "", func(a *evidence.Answers) { a.KeyHolders = earlier.KeyHolders }, "not verified: the origin of the keys is unproven: the record of who"},
		"no constitution":                {"", "", func(a *evidence.Answers) { a.Constitution = nil }, "refused: constitution: the node did not respond"},
		"no join policy":                 {"", "", func(a *evidence.Answers) { a.JoinPolicy = nil }, "refused: join policy: the node did not respond"},
		"no other nodes":                 {"", "", func(a *evidence.Answers) { a.Nodes = nil }, "refused: nodes: the node did not respond"},
		"no application":                 {"", "", func(a *evidence.Answers) { a.Endpoints = nil }, "refused: application: the node did not respond"},
		"a native application":           {"", "", func(a *evidence.Answers) { a.Native = true }, "refused: application: the policy names other digests"},
		"a virtual node has joined": {"", "", func(a *evidence.Answers) {
			a.Nodes = json.RawMessage(`{"attestations":[{"node_id":"` + hex.EncodeToString(make([]byte, 32)) + `","format":"Insecure_Virtual","raw":"e30="}]}`)
		}, "refused: nodes: node 000000000000: "},
	} {
		if got := verdict(tc.from, tc.to, tc.change); !strings.HasPrefix(got, tc.want) {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

// A file for a move to hardware also lists virtual code. That must not hide who has had the keys.
func TestUnprovenOriginOfTheKeysPassesOnlyWithTheFlag(t *testing.T) {
	s := openKeptService(t, "snp", constitutions.Default())
	s.must(os.WriteFile("next.js", []byte(constitutions.Default()+"\n// next\n"), 0o600))
	s.pass("set_constitution --arg constitution=@next.js")
	s.run(0, "attest policy "+s.urls[0]+" --out policy.json", "")
	s.run(0, "identity verify --policy policy.json", "\nverified: ")

	var policy map[string]any
	s.must(json.Unmarshal(testkit.Must(os.ReadFile("policy.json")), &policy))
	delete(policy, "constitution_earlier")
	policy["virtual"] = json.RawMessage(`{"host_data": [{"value": "` + strings.Repeat("0", 64) + `"}], "measurements": [{"value": "virtual"}]}`)
	s.must(os.WriteFile("mixed.json", testkit.Must(json.Marshal(policy)), 0o600))
	const unproven = "not verified: the origin of the keys is unproven: the constitution"
	s.run(command.ExitUnverified, "identity verify --policy mixed.json", unproven)
	s.run(0, "identity verify --policy mixed.json --allow-virtual", unproven)
}
