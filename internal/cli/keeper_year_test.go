package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/consortium/delegation"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/trust"
)

// TestHonestUseOnHardwareNeedsNoPerson is to hardware what make year is to virtual nodes. Members only propose, vote and
// join. Keepers get one poll to see each change, and must then bring the service through a power cut.
func TestHonestUseOnHardwareNeedsNoPerson(t *testing.T) {
	tier.Check(t)
	for seed := range tier.Size[uint64](t, "seeds", 1, 10) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			y := foundHardwareYear(t, seed)
			changes := []func(){y.changeApplication, y.changeCode, y.changeUser, y.changeMember}
			for i, choice := range y.random.Perm(len(changes)) {
				changes[choice]()
				y.must(y.poll())
				if i%2 == 1 {
					y.cutPower()
				}
			}
			for _, m := range y.members {
				y.as(m, "user list", "") // each trust file has followed
			}
		})
	}
}

// hardwareYear is a service whose members each have a directory, with their keys, state, trust file and keeper.
type hardwareYear struct {
	*keptService
	random  *rand.Rand
	members []string
	dir     string // of the node
	code    byte   // with which the next node starts
}

func foundHardwareYear(t *testing.T, seed uint64) *hardwareYear {
	t.Helper()
	t.Chdir(t.TempDir())
	c := &consortium{t: t, root: simulatedRoot(), env: map[string]string{"XDG_STATE_HOME": "host"}}
	y := &hardwareYear{keptService: &keptService{lineage: lineage{consortium: c}, platform: "snp"}, dir: "node", code: 'a'}
	y.random = rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // a seed must repeat
	var founders []string
	for i, pair := range keptEncryptionKeys() {
		m := fmt.Sprint("m", i)
		y.must(os.Mkdir(m, 0o700))
		y.run(0, "member keygen --enc-key=false --curve secp256r1 --name key --dir "+m, "")
		y.must(os.WriteFile(m+"/key_enc_privk.pem", []byte(pair[0]), 0o600))
		y.must(os.WriteFile(m+"/key_enc_pubk.pem", []byte(pair[1]), 0o600))
		y.members = append(y.members, m)
		founders = append(founders, fmt.Sprintf(`{"certificate_file": "%s/key_cert.pem", "encryption_public_key_file": "%[1]s/key_enc_pubk.pem"}`, m))
	}
	y.must(os.WriteFile("constitution.js", []byte(constitutions.Default()), 0o600))
	y.stop = y.node(y.dir, `"type": "Start", "start": {"constitution_files": ["constitution.js"], "service_configuration": {"recovery_threshold": 2},
  "members": [`+strings.Join(founders, ",")+`]}`, y.withCode(y.code))
	y.urls = []string{y.env["SYNOD_URL"]}
	for _, m := range y.members {
		y.as(m, "member activate --as "+m+"/key --charter none", "")
	}
	y.decide("transition_service_to_open --arg next_service_identity=@node/cert.pem")
	y.decide("set_bound_shares --arg bound=true")
	for _, m := range y.members {
		y.setUp(m)
	}
	return y
}

// as runs a command on a member's machine. Once that has a trust file, nothing else names the service.
func (y *hardwareYear) as(m, line, pattern string) []string {
	y.t.Helper()
	out, code := y.tryAs(m, line)
	found := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if code != 0 || found == nil {
		y.t.Fatalf("%s$ synod %s: got exit code %d and\n%s\nwant 0 and %q", m, line, code, out, pattern)
	}
	return found
}

func (y *hardwareYear) tryAs(m, line string) (output string, code int) {
	variables := map[string]string{"XDG_STATE_HOME": m + "/state", "SYNOD_URL": y.urls[0]}
	_, err := os.Stat(m + "/trust.json")
	if err == nil {
		variables["SYNOD_POLICY"] = m + "/trust.json"
	} else {
		variables["SYNOD_SERVICE_CERT"] = y.dir + "/cert.pem"
	}
	var out strings.Builder
	env := command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Getenv: func(name string) string { return variables[name] }, Roots: y.root}
	code = Run(trust.WithRoots(y.t.Context(), y.root), env, strings.Fields(line))
	return out.String(), code
}

// setUp gives an active member its keeper and its trust file.
func (y *hardwareYear) setUp(m string) {
	y.t.Helper()
	y.as(m, "attest policy "+y.urls[0]+" --out "+m+"/code.json", "")
	y.as(m, fmt.Sprintf("keeper setup --as %s/key --dir %[1]s/keeper --policy %[1]s/code.json --timeout 1m --interval 1m --wait 0s", m), "the keeper is ready")
	y.as(m, "trust write --out "+m+"/trust.json", "")
}

// decide has a bare majority pass an action. The one other member votes against, comes too late, or is away.
func (y *hardwareYear) decide(action string) {
	y.t.Helper()
	order := slices.Clone(y.members)
	y.random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	other, majority := order[0], order[1:]
	id := y.as(majority[0], "proposal create --as "+majority[0]+"/key --action "+action, `proposal ([0-9a-f]{64}) is Open`)[1]
	vote := func(m string) string { return "proposal vote " + id + " --as " + m + "/key" }
	turn := y.random.IntN(len(majority) + 2) // of the other member
	for i, m := range majority {
		if i == turn {
			y.as(other, vote(other)+" --against", "is Open")
		}
		state := "is Open"
		if i == len(majority)-1 {
			state = "is Accepted"
		}
		if strings.Contains(action, "member") { // a vote signs the members that its voter has read
			y.as(m, "proposal show "+id, "")
		}
		y.as(m, vote(m), state)
	}
	if turn == len(majority) {
		y.tryAs(other, vote(other))
	}
}

func (y *hardwareYear) changeApplication() {
	y.decide(`set_js_app --arg bundle={"metadata":{"endpoints":{}},"modules":[{"name":"app.js","module":"export{}"}]}`)
}

// changeCode allows another release, which the host runs from the next power cut on.
func (y *hardwareYear) changeCode() {
	y.decide(fmt.Sprintf("add_snp_measurement --arg measurement=%x", [48]byte{0xbb}))
	y.code = 0xbb
}

func (y *hardwareYear) changeUser() {
	y.run(0, "user keygen --name user", "")
	y.decide("set_user --arg cert=@user_cert.pem")
}

// changeMember admits a member, and removes another.
func (y *hardwareYear) changeMember() {
	const joining = "m3"
	y.must(os.Mkdir(joining, 0o700))
	y.as(joining, "member keygen --curve secp256r1 --enc-key --name key --dir m3", "")
	y.decide("set_member --arg cert=@m3/key_cert.pem --arg encryption_pub_key=@m3/key_enc_pubk.pem")
	y.as(joining, "member activate --as m3/key --charter none", "")
	y.members = append(y.members, joining)
	y.setUp(joining)
	leaving := y.random.IntN(len(y.members) - 1)
	y.decide("remove_member --arg member_id=" + idOfKey(y.members[leaving]+"/key"))
	y.members = slices.Delete(y.members, leaving, leaving+1)
	y.decide("trigger_ledger_chunk") // follows the rekey that the removal brings, so that one poll sees both
}

// poll gives each keeper one round, and returns an error unless all are ready. None may call its member.
func (y *hardwareYear) poll() (err error) {
	y.t.Helper()
	for _, m := range y.members {
		out := y.round(m + "/keeper")
		if out.State == delegation.Blocked {
			y.t.Fatalf("the keeper of %s calls its member: %s; alerts: %v", m, out.Reason, out.Alerts)
		}
		if out.State != delegation.Ready {
			err = fmt.Errorf("the keeper of %s is %s: %s", m, out.State, out.Reason)
		}
	}
	return err
}

// cutPower wants keepers to open the recovered service.
func (y *hardwareYear) cutPower() {
	y.t.Helper()
	lost := y.dir
	y.dir += "+"
	y.reboot(lost, y.dir, y.code)
	testkit.Retry(y.t, time.Minute, y.poll)
}
