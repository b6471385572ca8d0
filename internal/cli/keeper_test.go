package cli

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/consortium/delegation"
	"synod/internal/lab/testkit"
	"synod/internal/member/keeper"
	"synod/internal/member/monitor"
	"synod/internal/member/pemfile"
	"synod/internal/node/nodewire"
)

func TestKeepersRecoverOnHardware(t *testing.T) {
	for _, platform := range []string{"snp", "tdx", "azure"} {
		t.Run(platform, func(t *testing.T) {
			s := newKeptService(t, platform, "")
			s.reboot("A", "other", 'b')
			s.holdsBack("^blocked.*evidence of the founding statement is refused", "k0")
			s.reboot("A", "B", 'a')
			s.until("^ready", "k0", "k1", "k2")
			s.run(0, "recovery status", "succession: 3 signatures")
		})
	}
}

func TestKeepersGoOnThroughRecoveries(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.stop()
	s.startRecovery("A", "early", 'a')
	s.pass("trigger_ledger_chunk")
	s.reboot("early", "B", 'a') // interrupted before the host could vouch
	s.until("has voted", "k0")
	s.reboot("B", "C", 'a') // interrupted before the opening
	s.openUnsigned()
	s.pass("trigger_ledger_chunk") // commits the new shares
	s.reboot("C", "D", 'a')        // interrupted before any keeper saw it open
	s.until("^ready", "k0", "k1")
	s.follows("A.json")

	// k2 has missed all of that. A person gives the other vote, share and signature.
	s.until("^ready", "k2")
	s.reboot("D", "E", 'a')
	s.until("has voted", "k2")
	s.run(0, "recovery open --as m1 --policy A.json", "waits for recovery shares")
	s.until("has sent the member's share", "k2")
	s.run(0, "recovery share submit --as m1 --policy A.json", hasSigned)
	s.until("^ready", "k2")

	// People recover, and no host vouches.
	s.stop()
	s.startRecovery("E", "F", 'a')
	s.run(0, "recovery open --as m0 --as m1 --policy A.json", "")
	s.run(0, "recovery share submit --as m0 --policy A.json", "")
	s.run(0, "recovery share submit --as m1 --policy A.json", hasSigned)
	s.run(0, "trust sign --as m0", hasSigned)
	s.sameUser = true
	s.until("^ready", "k0", "k1", "k2")
	s.reboot("F", "G", 'a')
	s.until("^ready", "k0", "k1", "k2")
	s.follows("A.json")
	s.run(0, "keeper status", "running and up to date: 3 of 3")
}

func TestMemberTakesOverFromItsKeeper(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.reboot("A", "B", 'a')
	s.until("has voted", "k0")
	status := "keeper status --policy A.json --url " + s.urls[0]
	s.run(command.ExitUnverified, status, `KEEPER \(UNVERIFIED\)(?s:.*)m0 .* recovering .*has voted`)
	s.run(command.ExitUnverified, status+" -o json", `"unverified_keepers"`)
	s.until("^ready", "k0", "k1", "k2")

	// The member's own anchor is older than the keeper's, and then it is missing.
	s.pass("trigger_ledger_chunk")
	s.backUp("B", "cut")
	s.env["XDG_STATE_HOME"] = "elsewhere"
	s.pass("trigger_ledger_chunk")
	s.env["XDG_STATE_HOME"] = "state"
	s.until("^ready", "k2")
	const step = "recovery approve --as m2 --policy A.json --host m0_cert.pem --no-wait"
	s.reboot("cut", "short", 'a')
	s.run(command.ExitUnverified, step, "--accept-loss")
	s.reboot("B", "C", 'a')
	s.forget("state", "anchor")
	s.run(command.ExitUndecided, step, "as you saw them last")
}

func TestKeeperDemandsEachCondition(t *testing.T) {
	s := newKeptService(t, "virtual", "--wait 1h")
	s.until("^ready", "k2")
	s.backUp("A", "cut")
	s.pass("trigger_recovery_shares_refresh")
	s.run(command.ExitUnverified, "keeper status", "does not hold the last change")
	s.until("^ready", "k0", "k1")
	s.run(0, "keeper status", "2 of 3")

	original, stopOriginal := s.urls[0], s.stop
	s.startRecovery("A", "B", 'a')
	s.run(0, "keeper vouch --as m1", "") // nobody has named this host
	s.holdsBack("^recovering.*trusts to sign the new key", "k0")
	s.run(0, "keeper vouch --as m0", "")
	s.holdsBack("^recovering.*down for 1h", "k0", "k2") // k2 has not seen the new shares

	// A sign of life ends the wait, which then begins again.
	s.ahead = 2 * time.Hour
	s.urls = append(s.urls, original)
	s.holdsBack("^ready", "k0")
	stopOriginal()
	s.holdsBack("^recovering.*down for 1h", "k0", "k1")

	s.ahead = 31 * 24 * time.Hour
	s.holdsBack("^blocked.*more than 720h", "k0")
	s.ahead = -time.Hour
	s.holdsBack("^blocked.*its clock now shows an earlier time", "k0")

	// From here on, the keepers have the alert about the outage.
	s.ahead = 4 * time.Hour
	s.reboot("cut", "short", 'a')
	s.holdsBack("^blocked.*lacks transaction", "k0")
	s.accepting("recovery open --as m1 --as m2 --previous-identity A/cert.pem --accept-loss 100")
	s.until("^blocked.*lacks transaction", "k0")
	s.run(0, "recovery status", "shares: 0 of 2")

	s.reboot("A", "C", 'a')
	s.until("has voted", "k0")
	s.until("^ready", "k0", "k1", "k2")
}

const addsUser = "set_user --arg cert=@m0_cert.pem"

func TestKeeperOnHardwareCallsItsMemberForAChangeThatItHasMissed(t *testing.T) {
	s := newKeptService(t, "snp", "")
	s.until("^ready", "k2")
	s.pass("trigger_ledger_rekey") // the node proves new shares, so these call nobody
	s.pass(addsUser)
	s.reboot("A", "B", 'a')
	s.holdsBack("^blocked.*last verified the service: users$", "k2")

	// The member runs the command that its keeper prints.
	s.forget("state", "anchor")
	step := s.run(command.ExitUnverified, "keeper run --once --dir k2 --url "+s.urls[0], `synod (recovery approve .*)`)[1]
	step = strings.Replace(step, "MEMBER", "m2", 1) + " --policy policy.json --previous-identity A/cert.pem --no-wait"
	step += s.run(command.ExitUnverified, step, `(?s)the user "\w+" is added.*( --accept-changes \w+)`)[1]
	s.run(command.ExitUndecided, step, "has voted")
}

func TestKeeperFollowsAResumeButNoIsolatedNode(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.pass("set_sealed_resume --arg allowed=true")
	s.await("recovery status", "has sealed secrets in")
	s.until("^ready", "k2")
	s.stop()
	s.must(os.CopyFS("B/ledger", os.DirFS("A/ledger")))
	s.node("B", `"type": "Recover", "recover": {"previous_service_identity_file": "A/cert.pem",
  "sealed_resume": true, "previous_sealed_ledger_secret_location": "A/sealed"}`, s.withCode('a'))
	s.urls = []string{s.env["SYNOD_URL"]}
	s.until("^ready", "k2")

	s.must(os.Mkdir("joiner", 0o700))
	s.must(os.Link("B/cert.pem", "joiner/cert.pem"))
	stopJoiner, _ := s.startNode("joiner", fmt.Sprintf(`"type": "Join", "join": {"target_rpc_address": %q, "retry_timeout": "100ms"}`,
		strings.TrimPrefix(s.urls[0], "https://")), s.withCode('a'))
	cl := testkit.Must(client.Dial(s.urls[0], client.WithServiceCertificateFile("B/cert.pem")))
	defer cl.Close()
	var pending struct {
		Nodes []struct {
			ID string `json:"node_id"`
		} `json:"nodes"`
	}
	testkit.Eventually(t, time.Minute, "a pending node", func() bool {
		testkit.Must(cl.Get(t.Context(), "/node/network/nodes?status=Pending", &pending))
		return len(pending.Nodes) == 1
	})
	s.pass("transition_node_to_trusted --arg node_id=" + pending.Nodes[0].ID + " --arg valid_from=" + time.Now().UTC().Add(-time.Hour).Format(time.RFC3339))
	testkit.Eventually(t, time.Minute, "two voters", func() bool {
		var consensus struct {
			Details struct {
				Configs []nodewire.Configuration `json:"configs"`
			} `json:"details"`
		}
		testkit.Must(cl.Get(t.Context(), "/node/consensus", &consensus))
		return len(consensus.Details.Configs) == 1 && len(consensus.Details.Configs[0].Nodes) == 2
	})
	s.until("^ready", "k2")

	stopJoiner()
	s.until("^recovering: the service is down", "k2")
	// The node still serves all but the proof of a quorum. It ends its sessions once, when it steps down.
	_, err := cl.Get(t.Context(), "/node/watch", nil)
	refusal, refused := errors.AsType[*synod.Error](err)
	if refused && refusal.Code == synod.CodeSessionConsistencyLost {
		_, err = cl.Get(t.Context(), "/node/watch", nil)
	}
	testkit.NoError(t, err)
}

func TestKeeperSignsOnlyOneHistory(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.reboot("A", "B", 'a')
	s.openUnsigned()

	// No signature without its record.
	s.must(os.MkdirAll("k0/synod/records", 0o700))
	lock := strings.Replace(s.recordsOf("m0"), "state", "k0", 1) + ".lock"
	s.must(os.RemoveAll(lock))
	s.must(os.Mkdir(lock, 0o700))
	s.until("^blocked.*cannot save", "k0")
	s.run(0, "recovery status", "succession: 0 signatures")
	s.must(os.Remove(lock))
	s.sameUser = true
	s.until("has signed", "k0")
	s.sameUser = false

	s.reboot("A", "fork", 'a')
	s.run(0, "keeper accept --dir k0 --url "+s.urls[0], "") // this must not free the keeper
	s.holdsBack("^blocked.*does not continue the service", "k0")
	s.until("^ready", "k1", "k2")
	s.run(command.ExitUnverified, "trust sign --as m0 --policy A.json", "whose succession you have signed")

	// Only a keeper that has signed for the loser itself may give that up for its member.
	s.must(os.CopyFS("apart", os.DirFS("k0")))
	s.until("^ready", "apart")
	s.sameUser = true
	s.until("^blocked.*the member has signed a different recovery", "apart")

	// It follows the majority, and takes its member's record along, but it signs no second succession of that key.
	s.until("^ready", "k0")
	s.until("^ready", "k0")
	s.run(0, "recovery status", "not signed by m0")
	s.reboot("B", "loser", 'a')
	s.holdsBack("^blocked.*refuses the recovery", "k0")

	// A signed recovery that was lost before its majority is continued.
	s.reboot("fork", "C", 'a')
	s.openUnsigned()
	s.until("has signed", "k0")
	s.reboot("C", "D", 'a')
	s.until("^ready", "k0", "k1")
	s.run(0, "user list --policy A.json", "")
	s.env["XDG_STATE_HOME"] = "client"
	s.follows("A.json")
}

func TestKeeperAcceptsABackupFromBeforeItsTrustFile(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.backUp("A", "old")
	s.pass("trigger_ledger_chunk")
	s.must(os.Chtimes("k0/trust.json", time.Time{}, time.Now().AddDate(0, 0, -8)))
	s.until("^ready", "k0") // renews the file
	wantWait := func() {
		t.Helper()
		_, err := keeper.Accept(t.Context(), keeper.Options{Dir: "k0"}, s.urls, monitor.Consent{ExpectsLoss: true})
		if !errors.Is(err, keeper.ErrNoRestore) {
			t.Fatalf("got %v, want a wait for the restore", err)
		}
	}
	wantWait() // the original still runs
	s.reboot("old", "restored", 'a')
	accept := "keeper accept --dir k0 --url " + s.urls[0]
	s.run(0, accept, "") // nobody has signed yet
	s.until("^blocked.*lacks transaction", "k0")
	s.until("^ready", "k1", "k2")
	wantWait() // k0 has not polled since

	running := s.startKeeper("k0")
	defer running.Close()
	want := func(state delegation.State) {
		t.Helper()
		out := testkit.Must(running.Round(t.Context()))
		if out.State != state {
			t.Fatalf("got %s: %s with %v, want %s", out.State, out.Reason, out.Poll.Warnings, state)
		}
	}
	want(delegation.Blocked)
	lost := s.run(command.ExitUnverified, accept, `--accept-loss \d+`)[0]
	want(delegation.Blocked)
	s.run(0, accept+" "+lost, "has lost transactions")
	want(delegation.Ready)
	running.Close()
	s.reboot("restored", "B", 'a')
	s.until("^ready", "k0", "k1")
}

func TestKeeperIsSetUpFromAFile(t *testing.T) {
	s := openKeptService(t, "virtual", constitutions.Default())
	s.run(0, "trust write --out A.json", "")
	s.run(0, "keeper setup --as m0 --dir made --host m0_cert.pem --timeout 1m", "up to 720h after")
	read := func(file string) []byte { return testkit.Must(os.ReadFile(file)) }
	trust := pem.EncodeToMemory(&pem.Block{Type: "SYNOD TRUST FILE", Bytes: read("A.json")})
	const passphrase = "0123-4567-89ab-cdef-0123-4567"
	s.env["SYNOD_KEY_PASSPHRASE"] = passphrase
	fileWith := func(key []byte) []byte {
		content := slices.Concat(read("m0_cert.pem"), trust, key, read("m0_enc_privk.pem"))
		mac := hmac.New(sha256.New, []byte(passphrase))
		mac.Write(content)
		return append(content, pem.EncodeToMemory(&pem.Block{Type: "SYNOD MAC", Bytes: mac.Sum(nil)})...)
	}
	made := fileWith([]byte(testkit.Must(pemfile.Encrypt(string(read("made/keeper_privk.pem")), []byte(passphrase)))))
	otherTrust := pem.EncodeToMemory(&pem.Block{Type: "SYNOD TRUST FILE", Bytes: append(read("A.json"), ' ')})
	for file, text := range map[string][]byte{
		"keeper.pem": made, "signing.pem": fileWith(read("m0_privk.pem")),
		"changed.pem": bytes.Replace(made, trust, otherTrust, 1), "plain.pem": fileWith(read("made/keeper_privk.pem")),
	} {
		s.must(os.WriteFile(file, text, 0o600))
	}
	pin := s.env["SYNOD_SERVICE_CERT"]
	s.env["SYNOD_SERVICE_CERT"] = ""
	const setup = "keeper setup --dir k0 --host m0_cert.pem --timeout 1m --max-proof-age 48h --from "
	s.run(1, setup+"m0_cert.pem", "not a keeper's file")
	s.run(1, setup+"signing.pem", "no keeper's key")
	s.run(1, setup+"changed.pem", "somebody may have changed it")
	s.run(1, setup+"plain.pem", "somebody may have changed it")
	s.run(0, setup+"keeper.pem", "the keeper is ready(?s:.*)up to 48h after")
	s.env["SYNOD_SERVICE_CERT"] = pin
	s.run(0, "keeper revoke --as m0", "")
	s.run(1, setup+"keeper.pem", "revoked or replaced")
}

func TestKeeperRemembersWhatItsDiskRefuses(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.backUp("A", "cut")
	s.pass("trigger_ledger_chunk")

	// The monitor reads the clock between its last request and its files. A directory then takes the state's place.
	readings := 0
	k := testkit.Must(keeper.Open(keeper.Options{Dir: "k0", Now: func() time.Time {
		readings++
		if readings == 2 {
			s.must(os.Rename("k0/monitor.json", "monitor.json"))
			s.must(os.MkdirAll("k0/monitor.json/full", 0o700))
		}
		return time.Now()
	}}))
	defer k.Close()
	want := func(reason string) {
		t.Helper()
		k.SetURLs(s.urls)
		out := testkit.Must(k.Round(t.Context()))
		if out.State != delegation.Blocked || !strings.Contains(out.Reason, reason) {
			t.Fatalf("got %s: %s, want a call for the member with %q", out.State, out.Reason, reason)
		}
	}
	want("cannot save")
	s.run(0, "keeper status", "the keeper of m0 needs its member: the keeper cannot save")
	s.reboot("cut", "short", 'a')
	want("cannot save")
	s.must(os.RemoveAll("k0/monitor.json"))
	s.forget("k0", "anchor")
	s.must(os.Rename("monitor.json", "k0/monitor.json"))
	want("lacks transaction")

	// The other two have not seen the lost transactions, so the member of k0 must accept their choice.
	s.until("^ready", "k1", "k2")
	want("kind rollback")
	lost := s.run(command.ExitUnverified, "keeper accept --dir k0 --url "+s.urls[0], `--accept-loss \d+`)[0]
	s.run(0, "keeper accept --dir k0 --url "+s.urls[0]+" "+lost, "has lost transactions")
	k.Close()
	s.until("^ready", "k0")
}

func TestRevokedKeeperCallsItsMember(t *testing.T) {
	calls := make(chan string, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		calls <- string(testkit.Must(io.ReadAll(r.Body)))
	}))
	defer hook.Close()
	file := t.TempDir() + "/hook.json"
	testkit.NoError(t, os.WriteFile(file, fmt.Appendf(nil, `{"url": %q, "secret": "whsec_%s"}`, hook.URL, strings.Repeat("QUJD", 10)), 0o600))
	s := newKeptService(t, "virtual", "--metrics 127.0.0.1:0 --webhook "+file)
	s.must(os.Remove(file))
	s.run(0, "keeper revoke --as m0", "(?s)encryption key.*trust files")

	// The directory is all that it needs.
	s.must(os.Rename("k0", "moved"))
	log := testkit.Must(os.Create("log"))
	defer log.Close()
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	ended := make(chan int, 1)
	go func() {
		ended <- Run(ctx, command.Env{Stdout: io.Discard, Stderr: log, Getenv: func(string) string { return "" }}, strings.Fields("keeper run --dir moved"))
	}()
	select {
	case call := <-calls:
		if !strings.Contains(call, "revoked") || !strings.Contains(call, "synod keeper setup") {
			t.Errorf("got %s, want the cause and the command", call)
		}
	case code := <-ended:
		t.Fatalf("got exit code %d and %s, want a call", code, testkit.Must(os.ReadFile("log")))
	}
	_, address, _ := strings.Cut(string(testkit.Must(os.ReadFile("log"))), "metrics at ")
	resp, err := hook.Client().Do(testkit.Must(http.NewRequestWithContext(ctx, http.MethodGet, strings.Fields(address)[0], http.NoBody)))
	s.must(err)
	defer resp.Body.Close()
	metrics := string(testkit.Must(io.ReadAll(resp.Body)))
	stop()
	code := <-ended
	if code != 0 || !strings.Contains(metrics, `synod_keeper_state{state="blocked"} 1`) {
		t.Errorf("got exit code %d and %s, want 0 and the state", code, metrics)
	}
}

func TestKeepersWaitIsComparedWithTheLimitOfItsPlatform(t *testing.T) {
	const setup = "keeper setup --as m0 --dir k0 --host m0_cert.pem --policy A.json --wait 48h"
	t.Run("virtual", func(t *testing.T) {
		s := openKeptService(t, "virtual", constitutions.Default())
		s.run(0, "trust write --out A.json", "")
		s.run(command.ExitUsage, setup+" --max-proof-age 24h", "could never act")
		s.run(0, setup, "up to 720h after")
	})
	t.Run("hardware", func(t *testing.T) {
		s := openKeptService(t, "snp", constitutions.Default())
		s.pass("set_bound_shares --arg bound=true")
		s.run(0, "attest policy "+s.urls[0]+" --out A.json", "")
		s.run(1, setup, "is 24h0m0s.*could never act")
		s.run(0, setup+" --max-proof-age 72h", "up to 72h after")
	})
}
