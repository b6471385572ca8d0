package cli

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/keeper"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// keptService is a lineage whose members have a share each, and keepers in k0, k1 and k2. Each round
// starts the keeper afresh, so all tests also show that it survives a restart at any step.
type keptService struct {
	lineage
	platform string
	urls     []string             // that the keepers ask
	ahead    time.Duration        // the keepers' clock, compared with the real one
	intel    simulated.Collateral // what Intel says about the next machine with TDX
	sameUser bool                 // the keepers see the records of the members' commands
}

// keptEncryptionKeys are those of the members of each keptService.
var keptEncryptionKeys = sync.OnceValue(func() (pairs [3][2]string) {
	for i := range pairs {
		private, public, err := preparedkeys.Common().NextPEM()
		pairs[i] = testkit.Must([2]string{private, public}, err)
	}
	return pairs
})

// openKeptService returns one whose members have no keepers yet.
func openKeptService(t *testing.T, platform, constitution string, changes ...func(*consortium)) *keptService {
	t.Helper()
	tier.Check(t)
	t.Chdir(t.TempDir())
	c := &consortium{t: t, root: simulatedRoot(), env: map[string]string{"XDG_STATE_HOME": "state"}}
	c.adjust = func(dir string, cfg *config.Config) {
		if platform == "virtual" {
			cfg.OutputFiles.SealedLedgerSecretLocation = dir + "/sealed"
		}
	}
	for _, change := range changes {
		change(c)
	}
	s := &keptService{lineage: lineage{consortium: c}, platform: platform}
	for i, pair := range keptEncryptionKeys() {
		s.run(0, fmt.Sprintf("member keygen --enc-key=false --curve secp256r1 --name m%d", i), "")
		s.must(os.WriteFile(fmt.Sprintf("m%d_enc_privk.pem", i), []byte(pair[0]), 0o600))
		s.must(os.WriteFile(fmt.Sprintf("m%d_enc_pubk.pem", i), []byte(pair[1]), 0o600))
	}
	s.must(os.WriteFile("constitution.js", []byte(constitution), 0o600))
	s.stop = s.node("A", `"type": "Start", "start": {"constitution_files": ["constitution.js"], "service_configuration": {"recovery_threshold": 2}, "members": [
  {"certificate_file": "m0_cert.pem", "encryption_public_key_file": "m0_enc_pubk.pem"},
  {"certificate_file": "m1_cert.pem", "encryption_public_key_file": "m1_enc_pubk.pem"},
  {"certificate_file": "m2_cert.pem", "encryption_public_key_file": "m2_enc_pubk.pem"}]}`, s.withCode('a'))
	s.urls = []string{s.env["SYNOD_URL"]}
	s.run(0, "member activate --as m0 --as m1 --as m2 --charter none", "")
	s.pass("transition_service_to_open --arg next_service_identity=@A/cert.pem")
	return s
}

func newKeptService(t *testing.T, platform, flags string) *keptService {
	t.Helper()
	s := openKeptService(t, platform, constitutions.Default())
	if platform == "virtual" {
		s.run(0, "trust write --out A.json", "")
		s.run(1, "keeper setup --as m0 --dir k0", "a host must sign the new key")
		flags += " --policy A.json --host m0_cert.pem"
	} else {
		s.run(1, "keeper setup --as m0 --dir k0", "must know which code")
		s.pass("set_bound_shares --arg bound=true")
		s.run(0, "attest policy "+s.urls[0]+" --out policy.json", "")
		flags += " --policy policy.json"
	}
	for i := range 3 {
		s.run(0, fmt.Sprintf("keeper setup --as m%d --dir k%[1]d --timeout 1m --interval 1m --wait 0s %s", i, flags), "the keeper is ready")
	}
	return s
}

func (s *keptService) withCode(code byte) tee.Machine {
	switch s.platform {
	case "snp":
		return s.machine(code)
	case "tdx":
		g := testkit.Must(fakesnp.NewTDX(s.root, simulated.TD{MRTD: [48]byte{0xf1}, RTMR: [4][48]byte{{}, {code}, {2}, {3}}, Version: 5}))
		g.Collateral = s.intel
		s.configure = g.Configure
		return g.Machine()
	case "azure":
		chip := testkit.Must(s.root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}}))
		g := testkit.Must(fakesnp.NewAzure(s.root, chip, simulated.Guest{Measurement: [48]byte{0xf1}}, simulated.Boot{PCR4: [32]byte{code}, Document: [32]byte{0xd0}}))
		s.configure = g.Configure
		return g.Machine()
	default:
		return tee.Virtual()
	}
}

// pass has m0 and m1 vote for an action.
func (s *keptService) pass(action string) {
	s.t.Helper()
	s.votes("proposal create --vote --as m0 --as m1 --action "+action, "Accepted")
}

// votes runs a command that casts ballots, and wants a text in its output.
func (s *keptService) votes(line, want string) {
	s.t.Helper()
	out, code := s.try(line)
	if (code != 0 && !isOnlyUnconfirmed(out, code)) || !strings.Contains(out, want) {
		s.t.Fatalf("%s: got exit code %d and\n%s\nwant %q", line, code, out, want)
	}
}

const unconfirmed = "your vote is cast, but no keeper has confirmed it"

// isOnlyUnconfirmed is for a vote for a ban. These keepers poll only when a test says so, which is after the command's end.
func isOnlyUnconfirmed(out string, code int) bool {
	return code == command.ExitUnverified && strings.Contains(out, unconfirmed) && strings.Count(out, "synod: ") == 1
}

// startRecovery leaves the present node running, but the keepers see only the new one.
func (s *keptService) startRecovery(from, dir string, code byte) {
	s.t.Helper()
	s.must(os.CopyFS(dir+"/ledger", os.DirFS(from+"/ledger")))
	s.stop = s.node(dir, fmt.Sprintf(`"type": "Recover", "recover": {"previous_service_identity_file": "%s/cert.pem"}`, from), s.withCode(code))
	s.urls = []string{s.env["SYNOD_URL"]}
}

// reboot does the host's part after a power cut.
func (s *keptService) reboot(from, dir string, code byte) {
	s.t.Helper()
	s.stop()
	s.startRecovery(from, dir, code)
	if s.platform == "virtual" {
		s.run(0, "keeper vouch --as m0", "has signed the new key of the recovery")
	}
}

func (s *keptService) startKeeper(dir string) *keeper.Keeper {
	o := keeper.Options{Dir: dir, Roots: s.root, Now: func() time.Time { return time.Now().Round(0).Add(s.ahead) }}
	env := command.Env{Stderr: s.t.Output(), Getenv: func(name string) string { return s.env[name] }}
	o.KeyHelper = env.Keys().HelperDecrypter
	if s.sameUser {
		o.MemberState = env.State()
	}
	k := testkit.Must(keeper.Open(o))
	k.SetURLs(s.urls)
	return k
}

func (s *keptService) round(dir string) keeper.Outcome {
	k := s.startKeeper(dir)
	defer k.Close()
	return testkit.Must(k.Round(s.t.Context()))
}

// until repeats the rounds of keepers, all at the same moment, until "state: reason" of each matches.
// A call for a person that does not match fails the test.
func (s *keptService) until(pattern string, dirs ...string) {
	s.t.Helper()
	testkit.Retry(s.t, time.Minute, func() (err error) {
		s.t.Helper()
		outcomes := make([]keeper.Outcome, len(dirs))
		var rounds sync.WaitGroup
		for i, dir := range dirs {
			rounds.Go(func() { outcomes[i] = s.round(dir) })
		}
		rounds.Wait()
		for i, out := range outcomes {
			got := fmt.Sprintf("%s: %s", out.State, out.Reason)
			if regexp.MustCompile(pattern).MatchString(got) && (out.State != delegation.Ready || len(out.Alerts)+len(out.Poll.Warnings) == 0) {
				continue
			}
			err = fmt.Errorf("%s: got %q with %s, want %q", dirs[i], got, fmt.Sprint(out.Alerts, out.Poll.Warnings, out.Poll.Failure), pattern)
			if out.State == delegation.Blocked {
				s.t.Fatal(err)
			}
		}
		return err
	})
}

// holdsBack wants keepers to give a reason, and the newest recovery to have no proposal of theirs.
func (s *keptService) holdsBack(pattern string, dirs ...string) {
	s.t.Helper()
	s.until(pattern, dirs...)
	s.run(0, "recovery status", "service: Recovering")
	list := s.run(0, "proposal list --state open -o json", "(?s).*")[0]
	if regexp.MustCompile(`"Open"`).MatchString(list) {
		s.t.Fatalf("got %s, want no open proposal", list)
	}
}

// openUnsigned lets k0 and k1 open the newest recovery, but not see it open.
func (s *keptService) openUnsigned() {
	s.t.Helper()
	s.until("has voted", "k0")
	s.until("has voted", "k1")
	s.until("has sent the member's share", "k0")
	s.until("has sent the member's share", "k1")
	s.await("recovery status", "nothing: the service is open")
}
