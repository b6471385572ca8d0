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

// m0 votes first, and m1 decides.
func TestUndoneRemovalsStayInView(t *testing.T) {
	for platform, ban := range map[string]string{
		"virtual": "virtual_measurement --arg measurement=other",
		"snp":     "snp_measurement --arg measurement=" + strings.Repeat("ab", 48),
	} {
		t.Run(platform, func(t *testing.T) {
			s := apart{openKeptService(t, platform, constitutions.Managed())}
			s.pass("add_" + ban)
			if platform == "virtual" {
				s.run(0, "trust write --out trust.json", "")
			} else {
				s.writeTrustFile("policy.json")
			}
			s.run(0, "member keygen --curve secp256r1 --name n2 --enc-key", "")
			s.run(0, "member keygen --curve secp256r1 --name user", "")
			s.run(0, "user add user_cert.pem --as m0 --as m1", "")
			for _, m := range []string{"m0", "m1"} {
				s.must(os.CopyFS("home-"+m, os.DirFS("state")))
			}
			s.backUp("A", "backup")
			replace, removeUser, banAgain := "member replace "+idOfKey("m2"), "user remove "+idOfKey("user"), "proposal create --action remove_"+ban
			s.does("m0", replace+" n2_cert.pem --as m0")
			s.does("m1", replace+" n2_cert.pem --as m1")
			s.decide("m1", s.propose("m0", "remove_user --arg user_id="+idOfKey("user")))
			s.decide("m1", s.propose("m0", "remove_"+ban))
			s.wantTasks("m0")

			said := s.restore("backup", "B")
			out, _ := s.on("m0", "trust sign --as m0")
			for _, text := range []string{said, out} {
				if !strings.Contains(text, "is back") || strings.Contains(text, "--members") || strings.Contains(text, "confirm the list") {
					t.Errorf("want no advice to sign the members, but a word on the old key:\n%s", text)
				}
			}
			others := []string{banAgain, removeUser}
			if platform != "virtual" { // the approval has repeated the ban
				others = others[1:]
			}
			tasks := func(first string) []string { return append([]string{first}, others...) }
			s.wantTasks("m0", tasks(replace)...)
			s.restore("B", "C")
			commands := s.wantTasks("m1", tasks(replace)...)

			s.does("m1", commands[0])
			s.wantTasks("m1", tasks("proposal show")...)
			s.does("m0", s.wantTasks("m0", tasks("proposal vote")...)[0])
			if platform == "virtual" {
				s.does("m1", commands[1]+" --as m0")
			}
			s.does("m1", "user add user_cert.pem --as m1 --as m0")
			for _, m := range []string{"m0", "m1"} {
				if strings.Contains(s.does(m, "status --as "+m), "undone") {
					t.Errorf("%s still has a removal, although each holds or was given up", m)
				}
			}
		})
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
	s := openKeptService(t, "virtual", constitutions.Default())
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
