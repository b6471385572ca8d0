package cli

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/app"
	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp"
	"synod/internal/ledgerapp/wire"
	"synod/internal/member/pemfile"
)

const ledgerRoute = "/app/transactions/current?api-version=" + wire.APIVersion

// newLedgerWithUsers returns a ledger that also has a route for the users of governance. "gone" and "stays" are such
// users, and "reader" and "writer" have roles. Each member has a machine of its own.
func newLedgerWithUsers(t *testing.T, platform string) apart {
	t.Helper()
	withLedger := func(c *consortium) {
		c.native = func() *app.App {
			a := ledgerapp.New()
			a.Get("/secret", func(c *app.Context) error { return c.JSON("secret") }, app.UserCert)
			return a
		}
	}
	s := apart{openKeptService(t, platform, constitutions.Default()+constitutions.LedgerActions(), withLedger)}
	for _, name := range []string{"gone", "stays", "reader", "writer"} {
		s.run(0, "member keygen --enc-key=false --curve secp256r1 --name "+name, "")
	}
	s.pass("set_user --arg cert=@gone_cert.pem")
	s.pass("set_user --arg cert=@stays_cert.pem")
	s.pass("set_ledger_type --arg type=Private")
	s.pass(`set_ledger_user --arg cert=@m0_cert.pem --arg roles=["Administrator"]`)
	s.run(0, "entry user add reader_cert.pem --role Reader --as m0 --state none", "")
	s.run(0, "entry user add writer_cert.pem --role Contributor --as m0 --state none", "")
	s.run(0, "entry append private --as writer --state none", "")
	if platform == "virtual" {
		s.run(0, "trust write --out trust.json", "")
	} else {
		s.writeTrustFile("policy.json")
	}
	s.pass("trigger_ledger_chunk")
	for _, m := range []string{"m0", "m1", "m2"} {
		s.must(os.CopyFS("home-"+m, os.DirFS("state")))
	}
	return s
}

// removeAndRestore takes rights away on the machine of m0 alone, and starts a recovery of the ledger from before.
func (s apart) removeAndRestore() {
	s.backUp("A", "backup")
	s.does("m0", "user remove "+idOfKey("gone")+" --as m0 --as m1")
	s.does("m0", "entry user remove reader_cert.pem --as m0 --state none")
	s.does("m0", "entry user add writer_cert.pem --role Reader --as m0 --state none")
	s.stop()
	s.recoverOn("backup", "B", s.withCode('a'))
}

// wantServed compares who of the users can do what at the node in a directory.
func (s apart) wantServed(dir, want string) {
	s.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(testkit.Must(os.ReadFile(dir + "/cert.pem")))
	var got []string
	for _, try := range [][4]string{
		{"gone", "GET", "/app/secret"},
		{"stays", "GET", "/app/secret"},
		{"reader", "GET", ledgerRoute},
		{"writer", "GET", ledgerRoute},
		{"writer", "POST", "/app/transactions?api-version=" + wire.APIVersion, `{"contents":"more"}`},
	} {
		key := testkit.Must(tls.LoadX509KeyPair(try[0]+"_cert.pem", try[0]+"_privk.pem"))
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{key}}, DisableKeepAlives: true}
		request := testkit.Must(http.NewRequest(try[1], s.urls[0]+try[2], strings.NewReader(try[3])))
		request.Header.Set("Content-Type", "application/json")
		response := testkit.Must(transport.RoundTrip(request))
		s.must(response.Body.Close())
		switch response.StatusCode {
		case http.StatusOK:
			got = append(got, try[0]+":"+try[1])
		case http.StatusUnauthorized, http.StatusForbidden:
		default:
			s.t.Fatalf("%s gets %s", try, response.Status)
		}
	}
	if strings.Join(got, " ") != want {
		s.t.Fatalf("served are %q, want %q", got, want)
	}
}

const (
	withoutRemoved = "stays:GET writer:GET"
	withRemoved    = "gone:GET stays:GET reader:GET writer:GET writer:POST"
	approveB       = approveOnce + "--next-identity B/cert.pem"
)

// approveUntilOpen has members approve B, and accept what they are asked. It returns all that they are told.
func (s apart) approveUntilOpen(members ...string) (said string) {
	s.t.Helper()
	flags := map[string]string{}
	for range 8 {
		opened := true
		for _, m := range members {
			out, code := s.on(m, approveB+" --as "+m+flags[m])
			said += out
			flags[m] += " " + strings.Join(regexp.MustCompile(`--accept-\w+ \w+`).FindAllString(out, -1), " ")
			opened = opened && code == 0
		}
		if opened {
			return said
		}
	}
	s.t.Fatal("the service has not opened")
	return ""
}

func (s apart) suspendingProposal(said string) string {
	s.t.Helper()
	found := regexp.MustCompile(`proposal (\w+)\S* removes these (?:users and roles|permits) again. They are refused`).FindAllStringSubmatch(said, -1)
	if len(found) != 1 {
		s.t.Fatalf("got %d proposals that suspend users, want one", len(found))
	}
	return found[0][1]
}

func TestRemovalSurvivesARestore(t *testing.T) {
	for name, test := range map[string]struct {
		platform string
		end      func(s apart, id string)
	}{
		"passes": {"snp", func(s apart, id string) {
			s.decide("m2", id)
			s.wantServed("B", withoutRemoved)
			// Nothing of the suspension is left.
			s.pass("set_user --arg cert=@gone_cert.pem")
			s.wantServed("B", "gone:GET "+withoutRemoved)
		}},
		"is withdrawn": {"virtual", func(s apart, id string) {
			s.does("m0", "proposal withdraw --as m0 "+id)
			s.wantServed("B", withRemoved)
			for _, lift := range regexp.MustCompile(`(?m)^    synod (recovery lift .*?)( --policy trust.json)?$`).FindAllStringSubmatch(s.does("m0", "status --as m0"), -1) {
				s.does("m0", strings.ReplaceAll(lift[1], "'", ""))
			}
			if strings.Contains(s.does("m0", "status --as m0"), "removal") {
				s.t.Error("the lifted removals are still tasks")
			}
		}},
		"has a majority against": {"virtual", func(s apart, id string) {
			s.on("m1", "proposal vote --against --as m1 "+id)
			s.wantServed("B", withoutRemoved)
			s.on("m2", "proposal vote --against --as m2 "+id)
			s.wantServed("B", withRemoved)
			// One member cannot shut the users out again.
			s.must(os.WriteFile("again.json", []byte(`{"suspend":true,"actions":[{"name":"remove_user","args":{"user_id":"`+idOfKey("gone")+`"}}]}`), 0o600))
			s.does("m0", "proposal create again.json --as m0")
			s.wantServed("B", withRemoved)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newLedgerWithUsers(t, test.platform)
			s.removeAndRestore()
			for _, who := range []string{`the user "` + idOfKey("gone") + `"`, `the role "Reader"`, `the role "Contributor"`} {
				s.stops("m0", approveB+" --accept-loss 100", who)
			}
			id := s.suspendingProposal(s.approveUntilOpen("m0", "m1"))
			s.wantServed("B", withoutRemoved)
			s.run(0, "entry user list --as m0 --state none --service-cert B/cert.pem", `Contributor \(suspended\)`)
			s.approveUntilOpen("m2")
			s.pass("add_snp_host_data --arg security_policy= --arg host_data=" + strings.Repeat("ab", 32)) // it drops all other proposals
			s.pass("remove_snp_host_data --arg host_data=" + strings.Repeat("ab", 32))
			s.wantServed("B", withoutRemoved)
			test.end(s, id)
			s.does("m1", "ledger verify --governance B/ledger")
		})
	}
}

func TestLateApprovalSuspendsRemovedUsers(t *testing.T) {
	s := newLedgerWithUsers(t, "virtual")
	s.removeAndRestore()
	s.approveUntilOpen("m1", "m2")
	s.wantServed("B", withRemoved)
	s.suspendingProposal(s.approveUntilOpen("m0"))
	s.wantServed("B", withoutRemoved)
}

func TestSingleStepSuspendsRemovedUsers(t *testing.T) {
	s := newLedgerWithUsers(t, "snp")
	s.removeAndRestore()
	s.does("m1", approveB+" --as m1")
	s.does("m2", "recovery open --service-cert B/cert.pem --as m2")
	const submit = "recovery share submit --service-cert B/cert.pem "
	s.suspendingProposal(s.does("m0", submit+"--as m0 "+s.stops("m0", submit, "would return")))
	s.approveUntilOpen("m1", "m2")
	s.wantServed("B", withoutRemoved)
}

// A host with a former node's keys could show the user as admitted again, and then offer a ledger with just these tables.
func TestKeeperCallsItsMemberForARemovedUser(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.run(0, "member keygen --enc-key=false --curve secp256r1 --name user", "")
	for _, action := range []string{"set_user --arg cert=@user_cert.pem", "remove_user --arg user_id=" + idOfKey("user")} {
		s.pass(action)
		s.until("^ready", "k0", "k1", "k2")
	}
	lift := "user:" + idOfKey("user")
	s.run(0, "user add user_cert.pem --as m0 --as m1", "synod recovery lift '?"+lift)
	s.until("^blocked.*--lift "+lift, "k0", "k1", "k2")
	s.run(0, "keeper accept --dir k0 --lift "+lift, "")
	s.run(0, "keeper accept --dir k1 --lift "+lift, "")
	s.until("^ready", "k0", "k1")
	s.reboot("A", "B", 'a')
	s.holdsBack("^blocked.*would return", "k2")
	s.until("^ready", "k0", "k1")
}

func TestOnlyMembersAndKeepersSeeTheUsersOfALedger(t *testing.T) {
	s := newLedgerWithUsers(t, "virtual")
	reader := wire.SpellUserID(idOfKey("reader"))
	for name, sees := range map[string]bool{"": false, "stays": false, "writer": false, "m1": true} {
		options := []client.Option{client.WithServiceCertificate(testkit.Must(os.ReadFile("A/cert.pem")))}
		if name != "" {
			options = append(options, client.WithClientCertificateFiles(name+"_cert.pem", name+"_privk.pem"))
		}
		cl := testkit.Must(client.Dial(s.urls[0], options...))
		for _, path := range []string{"/node/watch?rows=access", "/node/founding?rows=access"} {
			body := string(testkit.Must(cl.Get(t.Context(), path, nil)).Body)
			if strings.Contains(body, reader) != sees {
				t.Errorf("%q gets from %s: %s. Want the reader in it: %t", name, path, body, sees)
			}
		}
		cl.Close()
	}

	// An administrator's changes are in no proposal, so a keeper knows them only from that list.
	s.run(0, "keeper setup --as m1 --dir k1 --timeout 1m --interval 1m --wait 0s --policy trust.json --host m0_cert.pem", "the keeper is ready")
	s.until("^ready", "k1")
	s.does("m0", "entry user remove reader_cert.pem --as m0 --state none")
	s.until("^ready", "k1")
	s.does("m0", "entry user add reader_cert.pem --role Reader --as m0 --state none")
	s.until("^blocked.*--lift role:Reader:"+reader, "k1")
}

func TestStatusAsksForAPassphraseOnlyWithAKeyOnItsCommandLine(t *testing.T) {
	s := newLedgerWithUsers(t, "virtual")
	s.does("m1", "proposal create --vote --action trigger_snapshot --as m1")
	s.does("m1", "status --as m1")
	s.does("m0", "entry user remove reader_cert.pem --as m0 --state none")
	s.env = map[string]string{"XDG_STATE_HOME": testkit.Must(filepath.Abs("home-m1"))}
	s.run(0, "context create bank --policy trust.json --as m1 --url "+s.urls[0], "")
	plain := testkit.Must(os.ReadFile("m1_privk.pem"))
	s.must(os.WriteFile("m1_privk.pem", []byte(testkit.Must(pemfile.Encrypt(string(plain), []byte("a long passphrase")))), 0o600))

	for _, test := range []struct {
		line       string
		asks, gaps bool
	}{{"status", false, true}, {"status --as m1", true, false}, {"status", false, false}} {
		var out strings.Builder
		getenv := func(name string) string { return s.env[name] }
		env := command.Env{Stdin: strings.NewReader("a long passphrase\n"), Stdout: &out, Stderr: &out, Getenv: getenv, AssumeTerminal: true}
		code := Run(t.Context(), env, strings.Fields(test.line))
		asks := strings.Contains(out.String(), "Enter the passphrase")
		gaps := strings.Contains(out.String(), "synod status --as m1")
		if code != 0 || asks != test.asks || gaps != test.gaps {
			t.Errorf("synod %s has exit code %d. Want a question: %t, and advice to name the key: %t\n%s", test.line, code, test.asks, test.gaps, &out)
		}
	}
}
