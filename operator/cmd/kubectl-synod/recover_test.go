package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/managed/model"
)

// standIns are commands for a shell. kubectl gets the new certificate, and synod prints those that it reads.
const standIns = `
kubectl() { if [ "$1" = get ]; then echo new; fi; }
synod() {
	while [ $# -gt 0 ]; do
		case $1 in --previous-identity | --service-cert) echo "$1 $(cat "$2")" ;; esac
		shift
	done
}
`

func TestRecoveryCommandsKeepTheEarlierCertificate(t *testing.T) {
	var status bytes.Buffer
	for _, reason := range []string{"RecoveryVote", "RecoveryShares"} {
		n := network("bank")
		n.Status.Conditions = []metav1.Condition{{Type: model.ConditionWaitingForMembers, Status: "True", Reason: reason}}
		if err := printStatus(&status, n, age{}, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile("../../../docs/operate/disaster-recovery.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "### Open a recovered service")
	section, _, _ = strings.Cut(section, "\n#")
	for name, text := range map[string]string{"status": status.String(), "manual": section} {
		commands := regexp.MustCompile(`(?m)^ *(kubectl|synod|mv|cp) .*\n`).FindAllString(strings.ReplaceAll(text, "\\\n", ""), -1)
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "service_cert.pem"), []byte("earlier"), 0o600); err != nil {
			t.Fatal(err)
		}
		for run := range 2 { // people repeat commands, and members may share a directory
			shell := exec.CommandContext(t.Context(), "sh", "-e")
			shell.Dir, shell.Stdin = dir, strings.NewReader(standIns+strings.Join(commands, ""))
			got, err := shell.CombinedOutput()
			want := strings.Repeat("--service-cert earlier\n", max(1, strings.Count(text, "synod recovery approve --as")))
			if err != nil || string(got) != want {
				t.Errorf("%s, run %d of\n%s: got %q and %v, want %q", name, run+1, commands, got, err, want)
			}
		}
	}
}

func TestRecoverSaysWhatToCheckOfFoundDisks(t *testing.T) {
	n := network("bank")
	n.Status.Conditions = []metav1.Condition{{Type: model.ConditionAvailable, Status: "False", Reason: model.ReasonDisksFound}}
	code, _, errs := newPlugin(t, n).run("recover", "bank")
	prompt, _, hasAsked := strings.Cut(errs, "Type the name")
	if code != exitFailed || !hasAsked || !strings.Contains(prompt, model.FoundDisksWarning) || strings.Contains(prompt, "abandons") {
		t.Errorf("got exit code %d:\n%swant what to check, and then the question", code, errs)
	}
}

func TestRecoverFirstSaysWhatASealedResumeDrops(t *testing.T) {
	n := network("bank") // members can allow sealed resume whatever its spec says
	n.Status.Conditions = []metav1.Condition{
		{Type: model.ConditionAvailable, Status: "False", Reason: model.ReasonDisksFound},
		{Type: model.ConditionDisksKept, Status: "True", Reason: model.ReasonUnclaimed, Message: "newer-volume"},
	}
	for _, flag := range []string{"--yes=false", "--yes"} {
		_, _, errs := newPlugin(t, n.DeepCopy()).run("recover", "bank", "--no-wait", flag)
		prompt, _, _ := strings.Cut(errs, "Type the name")
		if !strings.Contains(prompt, model.SealedResumeWarning) || !strings.Contains(prompt, "newer-volume") {
			t.Errorf("%s: got\n%swant that no member is asked, and which disks are not read", flag, errs)
		}
	}
}
