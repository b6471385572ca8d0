package node_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/app"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

var (
	setRoot     = client.Action{Name: "set_lasting_root"}
	replaceRoot = client.Action{Name: "set_lasting_root", Args: object{"replace": true}}
)

// lastingRoot waits until all nodes show one that certifies the service.
func (s *service) lastingRoot() string {
	s.t.Helper()
	var shown nodewire.LastingRoot
	for _, r := range s.nodes {
		s.poll("the lasting root", func() error {
			a := s.request(r, "GET", "/node/service/root", "")
			if a.status != 200 {
				return errors.New(a.body)
			}
			return json.Unmarshal([]byte(a.body), &shown)
		})
	}
	return shown.RootCertificate
}

// plainTLS connects to each node as a client that knows nothing of Synod.
func (s *service) plainTLS(pinned string) (failures error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(pinned))
	web := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true}}
	for _, r := range s.nodes {
		resp, err := web.Get(s.reuse(r.Node, nil).URL() + "/node/version")
		if err == nil {
			err = resp.Body.Close()
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

func (s *service) wantUncertified(root, when string) {
	s.t.Helper()
	err := s.plainTLS(root)
	if !errors.As(err, new(x509.UnknownAuthorityError)) {
		s.t.Errorf("%s: got %v, want an unknown authority", when, err)
	}
}

// signRecovery publishes the fields of a succession that a node reads.
func (s *service) signRecovery(from string, members ...int) {
	s.t.Helper()
	statement := testkit.Must(json.Marshal(object{
		"kind": "succession", "old_key": testkit.Must(client.ServiceIDOf([]byte(from))), "service": identity.CertsDER([]byte(s.ServiceCertificate()))[0],
	}))
	for _, i := range members {
		testkit.Must(s.member(i).SubmitSuccession(s.t.Context(), statement))
	}
}

func TestLastingRootFollowsOnlySignedRecoveries(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, nil)
	s.open()
	first := s.ServiceCertificate()
	if a := s.request(s.nodes[0], "GET", "/node/service/root", ""); a.status != 404 {
		t.Fatalf("before the vote: %+v", a)
	}
	s.pass(setRoot)
	root := s.lastingRoot()
	testkit.NoError(t, errors.Join(s.plainTLS(root), s.plainTLS(first)))
	own := testkit.Must(client.Dial(s.reuse(s.Node, nil).URL(), client.WithServiceCertificate([]byte(root)), client.WithRetries(0)))
	defer own.Close()
	_, err := own.Get(t.Context(), "/node/version", nil)
	if err == nil {
		t.Error("Synod's own client has taken the root for the service")
	}

	// wantStill lets the primary take its step first, so that a missing certificate is not just a late one.
	wantStill := func(s *service, when string) {
		t.Helper()
		s.KeepRoot(t.Context())
		s.allCommitted()
		s.wantUncertified(root, when)
	}
	test := s.recover(false)
	test.governed()
	test.signRecovery(first, 0, 1)
	wantStill(test, "before the opening")

	test = s.recover(false)
	test.governed()
	testkit.Must(test.member(0).SubmitSuccession(t.Context(), recovery.CopyMark(testkit.Must(client.ServiceIDOf([]byte(test.ServiceCertificate()))))))
	test.reopen()
	wantStill(test, "in a marked copy")
	ofCopy := test.recover(false)
	ofCopy.reopen()
	ofCopy.signRecovery(test.ServiceCertificate(), 0, 1, 2)
	wantStill(ofCopy, "in the successor of a copy")

	next := s.recover(false)
	next.reopen()
	next.signRecovery(first, 0)
	wantStill(next, "with one of three signatures")
	next.signRecovery(first, 1)
	if next.lastingRoot() != root {
		t.Error("the recovery has changed the root")
	}
	testkit.NoError(t, next.plainTLS(root))
	next.wantUncertified(first, "with the lost service's certificate")
}

func TestLastingRootIsReplacedAndEndedOnAllNodes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	s.commit(setRoot)
	old := s.lastingRoot()
	testkit.NoError(t, s.plainTLS(old))
	_, err := s.propose(setRoot)
	if !strings.Contains(fmt.Sprint(err), "replace=true") {
		t.Errorf("a repeated proposal: got %v", err)
	}

	suspect := s.followers()[0]
	s.commit(removeAction(s.nodeID(suspect)), replaceRoot)
	s.gone(suspect)
	root := s.lastingRoot()
	testkit.NoError(t, s.plainTLS(root))
	s.wantUncertified(old, "with the replaced root")

	s.commit(client.Action{Name: "remove_lasting_root"})
	s.poll("the end of the root", func() error {
		for _, r := range s.nodes {
			if r.RootSecret() != "" {
				return errors.New("a node still has the key")
			}
		}
		return nil
	})
	s.wantUncertified(root, "with the ended root")
	testkit.NoError(t, s.plainTLS(s.ServiceCertificate()))
}

func TestOnlyNodesReadTheKeyOfTheLastingRoot(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	native := app.New("peek")
	native.Get("/peek", func(c *app.Context) error {
		row, _ := c.Tx().Get(tables.LastingRootKeys, tables.UnitKey())
		return c.JSON(len(row))
	}).ReadOnly()
	const peek = `ccf.kv["` + tables.LastingRootKeys + `"].size`
	for name, a := range map[string]*app.App{"Go": native, "JavaScript": nil} {
		s := start(t, a)
		s.open()
		s.pass(setRoot)
		s.lastingRoot()
		r := s.nodes[0]
		want := "0"
		if a == nil {
			s.pass(scriptApp(`export function peek() { try { return { body: String(`+peek+`) } } catch { return { body: "refused" } } }`, "peek"))
			want = "refused"
		}
		got := s.request(r, map[bool]string{true: "POST", false: "GET"}[a == nil], "/app/peek", "")
		if strings.TrimSpace(got.body) != want {
			t.Errorf("an application in %s: got %+v, want %s", name, got, want)
		}
		if got = s.request(r, "GET", "/node/changes?maps="+tables.LastingRootKeys, ""); got.status != 403 {
			t.Errorf("a feed: %+v", got)
		}
		open := testkit.Must(s.member(0).Propose(t.Context(), testkit.Must(client.ProposalBody(client.Action{Name: "trigger_snapshot"}))))
		for i := range s.members {
			voted := testkit.Must(s.member(i).Vote(t.Context(), open.ID, `export function vote() { return `+peek+` >= 0 }`))
			if voted.State != client.ProposalOpen {
				t.Fatalf("ballots that read the key have counted: %+v", voted)
			}
		}
		line := strings.Split(r.RootSecret(), "\n")[1]
		testkit.NoError(t, filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, _ error) error {
			content, _ := os.ReadFile(path) //nolint:gosec // also a directory, or a file that the node has just renamed
			if strings.Contains(string(content), line) {
				t.Errorf("%s has the key", d.Name())
			}
			return nil
		}))
	}
}
