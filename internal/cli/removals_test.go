package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
)

// restore recovers an older ledger, whose loss m0 and m1 accept, and returns all that they are told.
func (s apart) restore(from, dir string) (said string) {
	s.t.Helper()
	s.stop()
	s.recoverOn(from, dir, s.withCode('a'))
	flags := map[string]string{}
	for range 8 {
		opened := true
		for _, m := range []string{"m0", "m1"} {
			out, code := s.on(m, approveOnce+"--next-identity "+dir+"/cert.pem --as "+m+flags[m])
			said += out
			if code == command.ExitUnverified {
				flags[m] += " " + strings.Join(regexp.MustCompile(`--accept-\w+ \w+`).FindAllString(out, -1), " ")
			}
			opened = opened && code == 0
		}
		if opened {
			return said
		}
	}
	s.t.Fatal("cannot set up: the service has not opened")
	return ""
}

// wantTasks returns the commands in a member's status, which must begin as the wanted ones do.
func (s apart) wantTasks(who string, want ...string) []string {
	s.t.Helper()
	out := s.does(who, "status --as "+who)
	var got []string
	for _, match := range regexp.MustCompile(`(?m)^    synod (.*) --policy trust.json$`).FindAllStringSubmatch(out, -1) {
		got = append(got, match[1])
	}
	if len(got) != len(want) || strings.Contains(out, "trust sign") || strings.Contains(out, "undone removals:") {
		s.t.Fatalf("%s has the tasks %q, want %q, and neither advice to sign nor a gap", who, got, want)
	}
	for i := range want {
		if !strings.HasPrefix(got[i], want[i]) {
			s.t.Fatalf("%s has the tasks %q, want %q", who, got, want)
		}
	}
	return got
}

// m0 votes first, and m1 decides. No approval repeats a ban among virtual nodes, so it is a task.
func TestRestoreRemovesAReplacedKeyAgain(t *testing.T) {
	const ban = "virtual_measurement --arg measurement=other"
	s := apart{openKeptService(t, "virtual", constitutions.Managed())}
	s.pass("add_" + ban)
	s.run(0, "trust write --out trust.json", "")
	s.run(0, "member keygen --curve secp256r1 --name n2 --enc-key", "")
	for _, m := range []string{"m0", "m1"} {
		s.must(os.CopyFS("home-"+m, os.DirFS("state")))
	}
	s.backUp("A", "backup")
	s.does("m0", "member replace "+idOfKey("m2")+" n2_cert.pem --as m0")
	s.does("m1", "member replace "+idOfKey("m2")+" n2_cert.pem --as m1")
	s.decide("m1", s.propose("m0", "remove_"+ban))
	s.wantTasks("m0")

	said := s.restore("backup", "B")
	for _, want := range []string{`the member "` + idOfKey("m2") + `" would return`, "is removed again"} {
		if !strings.Contains(said, want) || strings.Contains(said, "--members") {
			t.Errorf("want %q, and no advice to sign the members:\n%s", want, said)
		}
	}
	if strings.Contains(s.does("m0", "member list -o json"), idOfKey("m2")) {
		t.Error("the replaced key is still a member")
	}
	task := regexp.MustCompile(`(?m)^    synod (proposal create --action remove_virtual.*) --policy trust.json$`).FindStringSubmatch(s.does("m1", "status --as m1"))
	if task == nil {
		t.Fatal("the undone ban is no task")
	}
	s.does("m1", task[1]+" --as m0")
	if strings.Contains(s.does("m0", "status --as m0"), "undone") {
		t.Error("the ban holds again, but is still a task")
	}
}

func TestDecidingVoterLearnsWhichKeepersLackABan(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	const late = "do not hold this decision yet"
	out, _ := s.try("proposal create --vote --as m0 --as m1 --action add_virtual_measurement --arg measurement=other")
	if strings.Contains(out, late) {
		t.Errorf("a warning without a ban:\n%s", out)
	}
	s.run(0, "proposal create --vote --as m0 --as m1 --action remove_virtual_measurement --arg measurement=other", late+": m0, m1, m2.*a reboot and its recovery could undo it")
}

func TestStatusOffersTheThresholdOnce(t *testing.T) {
	// As in earlier releases, a higher threshold does not replace the ledger secret, and nothing notes a choice.
	earlier := strings.NewReplacer("const rises = moved &&", "const rises = false &&", ", one_share_chosen: true", "")
	s := openKeptService(t, "virtual", earlier.Replace(constitutions.Default()))
	const warning = "One recovery share is enough"
	s.pass("set_recovery_threshold --arg recovery_threshold=1")
	s.run(0, "status -o json --as m0", `(?s)"warnings": \[\s+"`+warning+`.*"kind": "remedy"`)
	found := s.run(0, "status --as m0", `(?s)^.*Waiting for you:\n  `+warning+`[^\n]*\n    synod ([^\n]*)\n.*$`)
	if strings.Count(found[0], warning) != 1 {
		t.Errorf("the warning is said twice:\n%s", found[0])
	}
	s.run(0, found[1], "Open")
	s.run(0, s.run(0, "status --as m1", warning+`.* Vote on.*\n    synod (.*)\n`)[1], "Accepted")

	// The one share of the earlier threshold opens new data until the ledger secret is replaced.
	const rekey = "the earlier shares still open new data"
	s.run(0, s.run(0, "status --as m0", rekey+`.*\n    synod (.*trigger_ledger_rekey.*)\n`)[1], "Open")
	s.run(0, s.run(0, "status --as m1", rekey+`.* Vote on.*\n    synod (.*)\n`)[1], "Accepted")
	s.run(0, "status --as m0", "Nothing waits")
}
