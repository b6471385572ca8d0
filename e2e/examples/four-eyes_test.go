//go:build e2e

package examples

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

func TestFourEyesSources(t *testing.T) {
	checkSources(t, "four-eyes")
	verifiers := testkit.Repo("examples", "four-eyes", "verifiers")
	built := t.TempDir()
	harness.In(verifiers).Run(t, testkit.Repo("examples", "node_modules", ".bin", "tsc"), "-p", "typescript", "--outDir", built)
	harness.In(verifiers).Run(t, "diff", "-r", built, "typescript/dist") // else: see verifiers/README.md
	harness.In(verifiers).Run(t, "node", "--test", "typescript/approval.test.mjs")
	harness.In(verifiers).Run(t, testkit.Repo(".venv", "bin", "python"), "-B", "python/test_four_eyes.py")
}

// TestFourEyesPage types the commands of the page, and does its step 3 in Chromium.
func TestFourEyesPage(t *testing.T) {
	tier.Search(t, "make long") // CI has TestFourEyesService
	t.Parallel()
	harness.RequireBrowser(t)
	dir, address := t.TempDir(), ports.Address(t)
	s := &service{harness.Sandbox{
		URL: "https://" + address, Dir: dir, ServiceCert: filepath.Join(dir, "sb", "service_cert.pem"),
		Members: []string{filepath.Join(dir, "sb", "member0"), filepath.Join(dir, "sb", "member1")},
	}}
	before, after, _ := strings.Cut(harness.ReadText(t, testkit.Repo("examples/four-eyes/README.md")), "<!-- browser -->")
	script := harness.StopJobs + eyesCommands(before) + "node \"$TEST_SCRIPT\" http://127.0.0.1:8080/app/\n" + eyesCommands(after)
	// The page makes its own Python environment. That of the tests would hide a package that the page omits.
	env := append(s.env(), "PIP_CONSTRAINT="+testkit.Repo("tools", "python", "client-requirements.txt"),
		"EXAMPLE="+exampleDir(t, "four-eyes"), "TEST_SCRIPT="+testkit.Repo("e2e", "examples", "four-eyes.mjs"), "TEST_SERVICE="+eyesJSON(t, s))
	out := harness.In(dir).WithEnv(env).Run(t, "bash", "-euc", strings.NewReplacer("127.0.0.1:8000", address, "127.0.0.1:8080", ports.Address(t)).Replace(script))

	const approved = `approved by Beta, Gamma until \S+\n`
	want := `(?s)(` + approved + `){3}stopped: another change\nstopped: the receipt does not match\n` +
		approved + `deploying version 2\nstopped: used before\n.*` + approved + `deploying version 3\n`
	if !regexp.MustCompile(want).MatchString(out) {
		t.Errorf("the commands printed:\n%s", out)
	}
}

func TestFourEyesService(t *testing.T) {
	s := startEyes(t, "shop")
	const change = `release the key "é" 100%0A::add-mask::x ##[error]`
	id := s.approve(t, "shop", change, "")
	file := s.download(t, id)

	t.Run("members cannot set a policy without meaning", func(t *testing.T) {
		for args, want := range map[string]string{
			`required=1`:                        "at least 2",
			`required=3`:                        "has only 2",
			`organisations=["Alpha"," alpha"]`:  "twice",
			`organisations=["Alpha","B\u202e"]`: "visible characters",
			`system=My shop`:                    "small letters",
			`max_window_minutes=0`:              "at least 1",
		} {
			name, _, _ := strings.Cut(args, "=")
			command := []string{"proposal", "create", "--action", "set_approval_policy", "--as", s.Members[0], "--arg", args}
			for _, good := range []string{`system=shop`, `organisations=["Alpha","Beta"]`, `required=2`, `max_window_minutes=5`} {
				if !strings.HasPrefix(good, name) {
					command = append(command, "--arg", good)
				}
			}
			if out, code := harness.In(".").WithEnv(s.env()).TryCombined(t, harness.Bin("synod"), command...); code != 4 || !strings.Contains(out, want) {
				t.Errorf("%s: exit code %d: %s", args, code, out)
			}
		}
	})

	t.Run("one member cannot remove a policy, a majority can", func(t *testing.T) {
		s.propose(t, "set_approval_policy", eyesPolicy("vault"))
		s.Synod(t, "proposal", "create", "--action", "remove_approval_policy", "--arg", "system=shop", "--as", s.Members[0], "--vote")
		s.propose(t, "remove_approval_policy", map[string]any{"system": "vault"})
		if got := string(s.call(t, "", "GET", "/app/policies", nil).Body); !strings.Contains(got, `"shop"`) || strings.Contains(got, `"vault"`) {
			t.Errorf("got %+v, want the policy shop, and not vault", got)
		}
	})

	t.Run("the commands agree, and share a directory of used approvals", func(t *testing.T) {
		early := s.download(t, s.approve(t, "shop", change, time.Now().Add(24*time.Hour).Format(time.RFC3339)))
		for first, verifier := range eyesVerifiers(t) {
			used := t.TempDir()
			verifier.wants(t, 3, "refused (early)", s.ServiceCert, change, "--used", used, early)
			verifier.wants(t, 3, "refused (change)", s.ServiceCert, "other", "--used", used, file)
			verifier.wants(t, 2, "usage", s.ServiceCert, change, "--used", "", file)
			verifier.wants(t, 2, "usage", s.ServiceCert, "other", "--change", change, file)
			verifier.wants(t, 1, "mistyped", s.ServiceCert, change, "--used", filepath.Join(used, "mistyped"), file)
			verifier.wants(t, 0, "approved by Beta, Société until", s.ServiceCert, change, "--used", used, file)
			eyesVerifiers(t)[(first+1)%3].wants(t, 3, "refused (used)", s.ServiceCert, change, "--used", used, file)
		}
	})

	t.Run("an edited approval is no reason for another certificate", func(t *testing.T) {
		edited := eyesWrite(t, strings.Replace(harness.ReadText(t, file), "Beta", "Alpha", 1))
		for _, v := range eyesVerifiers(t) {
			args := slices.Concat(v[1:], []string{"--service-cert", s.ServiceCert, "--system", "shop", "--change", change, edited})
			if out, _ := harness.In(".").TryCombined(t, v[0], args...); !strings.Contains(out, "refused (untrusted)") || strings.Contains(out, "recovery") {
				t.Errorf("%s: got %s, want a refusal as untrusted that names no recovery", v, out)
			}
		}
	})

	t.Run("action", func(t *testing.T) { eyesAction(t, s, id, change, file) })

	t.Run("the ledger and the log have the policy, and not the change", func(t *testing.T) {
		public := harness.In(s.Dir).Run(t, "bash", "-c", "cat ledger/* node.log")
		if !strings.Contains(public, "max_window_minutes") || strings.Contains(public, "release the key") {
			t.Error("they do not")
		}
	})

	t.Run("recovery", func(t *testing.T) {
		copied := t.TempDir()
		harness.In(s.Dir).Run(t, "bash", "-c", `cp -r *.pem ledger "$0"`, copied)
		recovered := harness.In(".").StartSandbox(t, "--recover", "--common-dir", copied, "--ledger-dir", filepath.Join(copied, "ledger"),
			"--workspace", t.TempDir(), "--node", "local://127.0.0.1:0")
		again := eyes{&service{recovered}}
		again.Users = s.Users
		fresh, later := again.download(t, id), again.download(t, again.approve(t, "shop", change, ""))
		both := eyesWrite(t, harness.ReadText(t, again.ServiceCert)+harness.ReadText(t, s.ServiceCert))
		old, err := trusted.FirstFingerprint(s.ServiceCert)
		if err != nil {
			t.Fatal(err)
		}
		for _, verifier := range eyesVerifiers(t) {
			verifier.wants(t, 3, "download the approval again", again.ServiceCert, change, file)
			verifier.wants(t, 0, "approved", again.ServiceCert, change, fresh)
			verifier.wants(t, 0, "trusted key "+old, both, change, file)
			verifier.wants(t, 0, "approved", both, change, later)
			verifier.wants(t, 3, "refused (untrusted)", s.ServiceCert, change, later)
		}
	})
}

// eyesAction runs the Action as GitHub's runner does: the file that action.yml names, with
// inputs in the environment, and a file for outputs.
func eyesAction(t *testing.T, s eyes, id, change, file string) {
	// A copy, as in a user's repository: without the package.json and the modules of examples.
	copied := t.TempDir()
	harness.In(exampleDir(t, "four-eyes")).Run(t, "cp", "-r", "action", "verifiers", copied)
	metadata := harness.ReadText(t, filepath.Join(copied, "action", "action.yml"))
	binary := filepath.Join(copied, "action", regexp.MustCompile(`main: (\S+)`).FindStringSubmatch(metadata)[1])
	used := t.TempDir()
	for _, c := range []struct {
		inputs []string
		want   string
	}{
		{nil, `::notice title=Four eyes::approved by Beta, Société: release the key "é" 100%250A::add-mask::x`},
		{[]string{"approval=", "approval-file=" + file, "used=" + used}, "::notice "},
		{[]string{"used=" + used}, "::error title=Four eyes::refused (used)"},
		{[]string{"change=x\n::set-output name=id::1"}, "::error title=Four eyes::refused (change)"},
		{[]string{"approval=", "approval-file=x\r\n::warning::y"}, "x%0D%0A::warning::y"},
		{[]string{"approval=\n::warning::y"}, "refused (malformed)"},
		{[]string{"approval-file=" + file}, "exactly one"},
		{[]string{"service-cert="}, "service-cert is empty"},
		{[]string{"used="}, "used is empty"},
	} {
		outputs := eyesWrite(t, "")
		env := []string{"GITHUB_OUTPUT=" + outputs, "INPUT_USED=" + regexp.MustCompile(`default: (\S+)`).FindStringSubmatch(metadata)[1]}
		for _, input := range append([]string{"service-cert=" + harness.ReadText(t, s.ServiceCert), "system=shop", "change=" + change, "approval=" + harness.ReadText(t, file)}, c.inputs...) {
			name, value, _ := strings.Cut(input, "=")
			if !strings.Contains(metadata, "\n  "+name+":\n") {
				t.Errorf("action.yml has no input %s", name)
			}
			env = append(env, "INPUT_"+strings.ToUpper(name)+"="+value)
		}
		out, code := harness.In(".").WithEnv(env).TryCombined(t, "node", binary)
		allowed := strings.HasPrefix(c.want, "::notice")
		if !strings.Contains(out, c.want) || allowed != (code == 0) || !regexp.MustCompile(`^::(notice|error) [^\r\n]*\n$`).MatchString(out) {
			t.Errorf("%q: exit code %d: %s", c.inputs, code, out)
		}
		want := `^$`
		if allowed {
			want = `^id<<\S+\n` + id + `\n\S+\norganisations<<\S+\n\["Beta","Société"\]\n\S+\nnot-after<<\S+\n\S+Z\n\S+\n$`
		}
		if got := harness.ReadText(t, outputs); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%q: outputs: %s", c.inputs, got)
		}
	}
}

// eyes is a service whose users are a requester and two approvers.
type eyes struct{ *service }

func eyesPolicy(system string) map[string]any {
	return map[string]any{"system": system, "organisations": []string{"Alpha", "Beta", "Socie\u0301te\u0301"}, "required": 2, "max_window_minutes": 60}
}

func startEyes(t *testing.T, system string) eyes {
	t.Helper()
	s := eyes{start(t, "four-eyes", "--users", "3")}
	s.propose(t, "set_approval_policy", eyesPolicy(system))
	for i, organisation := range []string{"Alpha", "Beta", "Société"} {
		s.govern(t, "user", "add", s.Users[i]+"_cert.pem", "--data", fmt.Sprintf(`{"organisation":%q,"role":"approver"}`, organisation))
	}
	return s
}

// try asks for a change and approves it. It returns the request's ID, or the first refusal.
func (s eyes) try(t *testing.T, request map[string]any) (string, error) {
	t.Helper()
	var created struct{ ID string }
	got := s.call(t, s.Users[0], "POST", "/app/requests", []byte(eyesJSON(t, request)))
	if got.Status != 201 || json.Unmarshal(got.Body, &created) != nil {
		return "", fmt.Errorf("request: %s", got.Body)
	}
	for _, user := range s.Users[1:] {
		if got := s.call(t, user, "POST", "/app/requests/"+created.ID+"/decision", []byte(`{"verdict":"approve"}`)); got.Status != 200 {
			return "", fmt.Errorf("decision: %s", got.Body)
		}
	}
	return created.ID, nil
}

func (s eyes) approve(t *testing.T, system, change, notBefore string) string {
	t.Helper()
	id, err := s.try(t, map[string]any{"system": system, "change": change, "not_before": notBefore})
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// download saves an approval, and returns the name of its file.
func (s eyes) download(t *testing.T, id string) string {
	t.Helper()
	var got reply
	eyesAwait(t, "the receipt", func() bool {
		got = s.call(t, s.Users[0], "POST", "/app/requests/"+id+"/approval", nil)
		return got.Status != 503
	})
	if got.Status != 200 {
		t.Fatalf("approval: %s", got.Body)
	}
	return eyesWrite(t, string(got.Body))
}

// eyesVerifier is the command line of a verifier.
type eyesVerifier []string

func eyesVerifiers(t *testing.T) []eyesVerifier {
	dir := testkit.Repo("examples", "four-eyes", "verifiers")
	return []eyesVerifier{
		{harness.Bin("four-eyes-verify")},
		{"node", filepath.Join(dir, "typescript", "dist", "cli.mjs")},
		{testkit.Repo(".venv", "bin", "python"), filepath.Join(dir, "python", "four_eyes.py")},
	}
}

func (v eyesVerifier) wants(t *testing.T, code int, text, cert, change string, rest ...string) {
	t.Helper()
	args := slices.Concat(v[1:], []string{"--service-cert", cert, "--system", "shop", "--change", change}, rest)
	if out, got := harness.In(".").TryCombined(t, v[0], args...); got != code || !strings.Contains(out, text) {
		t.Errorf("%s: exit code %d, want %d with %q: %s", v, got, code, text, out)
	}
}

// eyesCommands returns the blocks of commands in a page.
func eyesCommands(page string) string {
	return strings.Join(harness.CodeBlocks(page, "sh"), "")
}

func eyesAwait(t *testing.T, what string, done func() bool) {
	t.Helper()
	if !testkit.Poll(5*time.Minute, 300*time.Millisecond, done) {
		t.Fatal("waited in vain for ", what)
	}
}

func eyesWrite(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func eyesJSON(t *testing.T, value any) string {
	t.Helper()
	b, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
