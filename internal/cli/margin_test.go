package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// addVoter lets a node join, and waits until a number of voters work.
func (s *keptService) addVoter(cl *client.Client, dir string, working int) (stop func(), id, url string) {
	s.t.Helper()
	s.must(os.Mkdir(dir, 0o700))
	s.must(os.Link("A/cert.pem", dir+"/cert.pem"))
	join := fmt.Sprintf(`"type": "Join", "join": {"target_rpc_address": %q, "retry_timeout": "100ms"}`, strings.TrimPrefix(s.urls[0], "https://"))
	stop, address := s.startNode(dir, join, s.withCode('a'))
	var pending nodewire.Nodes
	testkit.Eventually(s.t, time.Minute, "a pending node", func() bool {
		testkit.Must(cl.Get(s.t.Context(), "/node/network/nodes?status=Pending", &pending))
		return len(pending.Nodes) == 1
	})
	id = pending.Nodes[0].NodeID
	s.pass("transition_node_to_trusted --arg node_id=" + id + " --arg valid_from=" + time.Now().Add(-time.Hour).UTC().Format(time.RFC3339))
	s.awaitWorking(cl, working)
	return stop, id, "https://" + address
}

func (s *keptService) awaitWorking(cl *client.Client, voters int) {
	s.t.Helper()
	testkit.Eventually(s.t, time.Minute, fmt.Sprint(voters, " working voters"), func() bool {
		view, err := seats.Observe(s.t.Context(), cl)
		return err == nil && len(view.Voters)-len(view.Missing()) == voters
	})
}

// askToJoin sends a request with nothing but evidence, which a node checks first. It returns the refusal.
func (s *keptService) askToJoin(g *fakesnp.TDX) string {
	cert, key := testkit.Must(os.ReadFile("m2_cert.pem")), testkit.Must(os.ReadFile("m2_privk.pem"))
	bound := testkit.Must(attest.ReportDataOf(testkit.Must(identity.ParseCertPEM(cert)).PublicKey))
	q := testkit.Must(g.Evidence([64]byte(append(bound[:], make([]byte, 32)...))))
	cl := testkit.Must(client.Dial(s.urls[0], client.WithServiceCertificateFile("A/cert.pem"), client.WithClientCertificate(cert, key)))
	defer cl.Close()
	body := map[string]any{"quote_info": tables.QuoteInfo{Format: string(q.Format), Quote: q.Evidence, Endorsements: q.Endorsements}}
	_, err := cl.Post(s.t.Context(), "/node/join", body, nil)
	return fmt.Sprint(err)
}

// backdateMargin spares a test the wait before an alert.
func (s *keptService) backdateMargin(dir string) {
	text := testkit.Must(os.ReadFile(dir + "/margin.json"))
	s.must(os.WriteFile(dir+"/margin.json", regexp.MustCompile(`"since": ?"\d+`).ReplaceAll(text, []byte(`"since": "2000`)), 0o600))
}

func TestLostMarginIsReportedAndHoldsNothingBack(t *testing.T) {
	type message struct{ ID, State, Title, Detail string }
	messages := make(chan message, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m message
		_ = json.NewDecoder(r.Body).Decode(&m) //nolint:errcheck // an empty message fails the test
		messages <- m
	}))
	defer hook.Close()
	want := func(state, detail string) string {
		t.Helper()
		var got message
		select {
		case got = <-messages:
		case <-time.After(time.Minute):
		}
		if got.State != state || !strings.Contains(got.Detail, detail) {
			t.Fatalf("got %+v, want %s and %q", got, state, detail)
		}
		return got.ID
	}
	s := newKeptService(t, "tdx", "")
	s.must(os.WriteFile("hook.json", fmt.Appendf(nil, `{"url": %q, "secret": "whsec_%s"}`, hook.URL, strings.Repeat("QUJD", 10)), 0o600))
	cl := testkit.Must(client.Dial(s.urls[0], client.WithServiceCertificateFile("A/cert.pem")))
	defer cl.Close()
	_, _, follower := s.addVoter(cl, "B", 2)
	stop, dead, _ := s.addVoter(cl, "C", 3)
	stop()
	s.awaitWorking(cl, 2)

	s.must(os.WriteFile("k0/margin.json", []byte("damaged"), 0o600))
	s.run(0, "keeper run --once --dir k0", "(?s)may be repeated.*the keeper is ready")
	s.backdateMargin("k0")
	s.run(0, "keeper run --once --dir k0", "(?s)margin: the service stops if one more node fails.*the keeper is ready")

	monitor := "monitor --dir monitor --webhook hook.json --service-cert A/cert.pem --url " + follower
	s.run(0, monitor+" --once", "^service .*verified")
	s.backdateMargin("monitor")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan int, 1)
	env := command.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(name string) string { return s.env[name] }, Roots: s.root}
	go func() { ended <- Run(ctx, env, strings.Fields(monitor+" --exit-on-alert")) }()
	began := want("began", dead[:12]+" is silent")
	testkit.Eventually(t, time.Minute, "a recorded delivery", func() bool {
		return strings.Contains(string(testkit.Must(os.ReadFile("monitor/webhook.json"))), "deliveredAt")
	})
	cancel()
	code := <-ended
	if code != 0 {
		t.Fatalf("got exit code %d, want 0", code)
	}

	updated := testkit.Must(fakesnp.NewTDX(s.root, simulated.TD{MRTD: [48]byte{0xf2}, RTMR: [4][48]byte{{}, {'a'}, {2}, {3}}, Version: 5}))
	refusal := s.askToJoin(updated)
	if !strings.Contains(refusal, "known enclave measurement") {
		t.Fatalf("got %s, want a refusal of the new firmware", refusal)
	}
	proposal := s.run(0, "keeper run --once --dir k0", `join: .*Not verified: .*"mrtd": "f2.* --action (.*) --as MEMBER`)[1]

	s.pass("remove_node --arg node_id=" + dead)
	s.addVoter(cl, "D", 3)
	s.await(monitor+" --once", "ended: ")
	end := want("ended", "would survive the loss of 1")
	if end != began {
		t.Errorf("the end has the ID %s, want %s", end, began)
	}
	s.run(0, "keeper run --once --dir k0", "ended: .* join: ")

	s.pass(proposal)
	refusal = s.askToJoin(updated)
	if strings.Contains(refusal, "Quote") {
		t.Errorf("after the alert's proposal: got %s, want that the evidence passes", refusal)
	}
}

func TestRemovalThatLeavesNoSpareShareNeedsAChoice(t *testing.T) {
	s := openKeptService(t, "virtual", constitutions.Default())
	s.newShareHolder("m3")
	s.run(0, "member add m3_cert.pem --encryption-key m3_enc_pubk.pem --as m0 --as m1", "")
	s.run(0, "member activate --as m3", "")
	remove := "member remove --as m0 --as m1 --as m2 " + idOfKey("m3")
	s.run(1, remove, "One lost key can end this network(?s:.*)--recovery-threshold auto changes the recovery threshold from 3 to 2")
	s.run(0, remove+" --recovery-threshold auto", `1 for recovery shares \(2 of 3 needed\)(?s:.*)removed by proposal`)
}
