package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// TestLifecycle takes one service through its life: create, vote, write, receipt, loss of a
// node, loss of all nodes, recovery. make test runs it, so it needs only bin/ and curl.
func TestLifecycle(t *testing.T) {
	s := startSandbox(t, "--nodes", "3")
	url, service := s.URL, filepath.Join(s.Dir, "service_cert.pem")
	synod := func(want int, args ...string) string {
		t.Helper()
		env := []string{"SYNOD_URL=" + url, "SYNOD_SERVICE_CERT=" + service, harness.Bin("synod")}
		out, errs, code := in(s.Dir).Try(t, "env", append(env, args...)...)
		if code != want {
			t.Fatalf("synod %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), code, want, out, errs)
		}
		return out
	}
	curl := func(path string, args ...string) string {
		t.Helper()
		return in(s.Dir).Run(t, "curl", append(args, "-sS", "-i", "--cacert", service, "--cert", "alice_cert.pem", "--key", "alice_privk.pem", url+path)...)
	}
	write := func(id int) (tx string) {
		t.Helper()
		response := curl("/app/log/private", "--fail", "-H", "content-type: application/json", "-H", "x-synod-wait: committed",
			"--data", fmt.Sprintf(`{"id": %d, "msg": "record %[1]d"}`, id))
		m := regexp.MustCompile(`(?im)^x-ms-ccf-transaction-id: *(\S+)`).FindStringSubmatch(response)
		if m == nil {
			t.Fatalf("got %q, want a transaction ID", response)
		}
		return m[1]
	}

	// One vote of three does not add a user. Two do.
	const moreVotesNeeded = 6
	synod(0, "user", "keygen", "--name", "alice")
	proposal := regexp.MustCompile(`[0-9a-f]{64}`).FindString(synod(moreVotesNeeded, "user", "add", "alice_cert.pem", "--as", s.Members[0]))
	if got := curl("/app/log/private?id=1"); !strings.HasPrefix(got, "HTTP/1.1 401") {
		t.Fatalf("after one vote: got %q, want 401", got)
	}
	synod(0, "proposal", "vote", proposal, "--as", s.Members[1])

	first := write(1)
	synod(0, "receipt", "get", first, "--as", "alice", "--out", "receipt.json")
	synod(0, "receipt", "verify", "receipt.json", "--tx", first)

	// Two nodes of three are a quorum.
	kill(t, s.Others[0].PID)
	second := write(2)

	kill(t, s.Others[1].PID)
	s.Kill(t)
	synod(0, "ledger", "verify", "ledger", "--service-cert", service, "--contains", second)

	previous := service
	dir := prepare(t, func(cfg map[string]any) {
		cfg["command"] = map[string]any{"type": "Recover", "recover": map[string]any{"previous_service_identity_file": previous}}
	})
	if err := os.CopyFS(filepath.Join(dir, "ledger"), os.DirFS(filepath.Join(s.Dir, "ledger"))); err != nil {
		t.Fatal(err)
	}
	url, service = start(t, dir, "synod-node").AwaitRoute(t, commitRoute), filepath.Join(dir, "service_cert.pem")
	await := func(status string) {
		t.Helper()
		testkit.Eventually(t, time.Minute, status, func() bool { return strings.Contains(synod(0, "recovery", "status"), status) })
	}
	await("PartOfPublicNetwork")
	synod(0, "recovery", "open", "--previous-identity", previous, "--as", s.Members[0], "--as", s.Members[1])
	synod(0, "recovery", "share", "submit", "--as", s.Members[0])
	await("the service is open")
	testkit.Eventually(t, time.Minute, "the application", func() bool { return strings.HasPrefix(curl("/node/ready/app"), "HTTP/1.1 204") })

	write(3)
	for id := 1; id <= 3; id++ {
		if got, want := curl(fmt.Sprint("/app/log/private?id=", id)), fmt.Sprintf(`{"msg":"record %d"}`, id); !strings.HasSuffix(got, want) {
			t.Errorf("after the recovery: got %q, want %s", got, want)
		}
	}
}

func kill(t *testing.T, pid int) {
	t.Helper()
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
}
