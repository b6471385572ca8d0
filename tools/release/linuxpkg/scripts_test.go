package linuxpkg

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runScript runs a package's script in a directory that stands for the root. There, systemctl only logs its
// calls, and says that the server is running. policy is the text of policy-rc.d, or empty for none.
func runScript(t *testing.T, name, argument, policy string) (calls, said string) {
	t.Helper()
	root := t.TempDir()
	script, err := own.ReadFile("files/" + name)
	if err != nil {
		t.Fatal(err)
	}
	inRoot := strings.NewReplacer("/run/", "./run/", "/var/", "./var/", "/usr/", "./usr/", "/dev/sev", "./dev/sev")
	programs := map[string]string{
		"script":                   inRoot.Replace(string(script)),
		"bin/systemctl":            `echo "$*" >>calls; [ "$1" != show ] || echo active`,
		"run/systemd/system/empty": "",
	}
	if policy != "" {
		programs["usr/sbin/policy-rc.d"] = policy
	}
	for file, text := range programs {
		path := filepath.Join(root, file)
		err = os.MkdirAll(filepath.Dir(path), 0o700)
		if err != nil {
			t.Fatal(err)
		}
		err = os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700) //nolint:gosec // a program
		if err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "sh", "script", argument) //nolint:gosec // the test's own program
	cmd.Dir, cmd.Env = root, []string{"PATH=" + filepath.Join(root, "bin") + ":/usr/bin:/bin"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	log, err := os.ReadFile(filepath.Join(root, "calls")) //nolint:gosec // the test's own file
	if err != nil {
		t.Fatal(err)
	}
	return string(log), string(out)
}

func TestScriptsObeyPolicyRCD(t *testing.T) {
	const (
		restartKeepers = "try-restart synod-keeper@*\n"
		restartServer  = "stop synod-server\nstart synod-server\n"
		stopAll        = "stop synod-server\nstop synod-keeper@*\nstop synod-seat@*\n"
	)
	for _, c := range []struct {
		script, argument, policy, want string
		warns                          bool
	}{
		{"postinstall.sh", "configure", "", restartKeepers + restartServer, false},
		{"postinstall.sh", "configure", "exit 104", restartKeepers + restartServer, false},
		{"postinstall.sh", "configure", "exit 101", "", true},
		// A server that may not start again must not be stopped.
		{"postinstall.sh", "configure", `[ "$2" != start ] || exit 101`, restartKeepers, true},
		{"preremove.sh", "remove", "", stopAll, false},
		{"preremove.sh", "remove", "exit 101", "", true},
	} {
		calls, said := runScript(t, c.script, c.argument, c.policy)
		got := ""
		for call := range strings.Lines(calls) {
			if strings.Contains(call, "start ") || strings.Contains(call, "stop ") {
				got += call
			}
		}
		if got != c.want || strings.Contains(said, "policy-rc.d forbids") != c.warns {
			t.Errorf("%s with the policy %q: got the calls %q, want %q. It said:\n%s", c.script, c.policy, got, c.want, said)
		}
	}
}
