//go:build e2e

package leaks

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// patience limits each wait.
const patience = time.Minute

// service is a running service, with the directory in which its people have typed their commands.
type service struct {
	t       *testing.T
	run     harness.Runner
	url     string
	cert    string   // the file of the service's certificate
	voters  []string // the flags with which all founders sign
	ledger  string   // "private" or "public"; "" for the application of notes
	admin   string   // the keys of a ledger's administrator
	server  *server  // nil without a managed server
	private *mark    // only the application gives it out
	public  *mark    // is in a public table of the application, so members get it too
	keys    []*mark  // nobody gets them
	callers byte     // how many there are so far
	values  map[string]string
	scanned map[string][]*mark // the marks in each response so far: most responses are the same for all callers
}

func TestNothingLeaksByDefault(t *testing.T) {
	before := syscall.Umask(0o022) // the usual one
	t.Cleanup(func() { syscall.Umask(before) })
	for _, way := range ways {
		t.Run(way.name, func(t *testing.T) {
			t.Parallel()
			s := newService(t)
			s.ledger = way.ledger
			way.create(s)
			s.run.Env = append(s.run.Env, "SYNOD_URL="+s.url, "SYNOD_SERVICE_CERT="+s.cert)
			s.admitPeople()
			owner, member := s.withKey("the user with the data", "owner"), s.withKey("a member", "leaver")
			s.store(owner)
			s.completeFiles(member)
			s.markKeys()
			routes, nodes := s.nodeRoutes(), s.nodeAddresses()

			s.wantEntitled(owner, s.url, routes, "user")
			s.wantEntitled(member, s.url, routes, "member")
			s.wantNone(member, s.url, routes, append([]*mark{s.private}, s.keys...))
			for _, address := range nodes {
				s.wantNothing(s.newCaller("a stranger"), address, routes)
			}
			s.wantNothing(s.withKey("a stranger with a certificate", "stranger"), s.url, routes)
			s.wantNothing(s.withKey("another user", "other"), s.url, routes)
			if s.server != nil {
				s.tryServer(routes)
			}
			s.tryOtherAccount(routes, nodes)

			// The removed people keep their connections and sessions.
			s.removePeople()
			owner.name, member.name = "a removed user", "a removed member"
			s.wantNothing(owner, s.url, routes)
			s.wantNothing(member, s.url, routes)
			if s.server != nil {
				s.tryServerAfterRemoval(routes)
			}
			s.checkFiles()
		})
	}
}

func newService(t *testing.T) *service {
	dir := t.TempDir()
	env := []string{
		"PATH=" + testkit.Repo("bin") + ":" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "SYNOD_CONTEXT=none",
	}
	return &service{
		t: t, run: harness.Runner{Dir: dir, Env: env, Timeout: 2 * patience},
		private: newMark("the private value", rand.Text()), public: newMark("the value of a public table", rand.Text()),
		values: map[string]string{}, scanned: map[string][]*mark{},
	}
}

func (s *service) path(name string) string { return filepath.Join(s.run.Dir, name) }

// synod runs a command, whose arguments contain no spaces.
func (s *service) synod(line string, more ...string) string {
	s.t.Helper()
	return s.run.Run(s.t, harness.Bin("synod"), append(strings.Fields(line), more...)...)
}

// saveOutput runs a command with "> file", as the guides do, and returns the file's text.
func (s *service) saveOutput(file, line string) string {
	s.t.Helper()
	s.run.Run(s.t, "sh", "-c", "synod "+line+" > "+file)
	return harness.ReadText(s.t, s.path(file))
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	err := json.Unmarshal([]byte(text), &value)
	if err != nil {
		t.Fatalf("%v: %.300s", err, text)
	}
	return value
}

// admitPeople adds the user who will have the data, another user, and a member who will be removed.
func (s *service) admitPeople() {
	for _, name := range []string{"owner", "other", "stranger"} {
		s.synod("user keygen --curve secp256r1 --name " + name)
	}
	s.synod("member keygen --enc-key=false --curve secp256r1 --name leaver")
	if s.ledger == "" {
		s.synod("user add owner_cert.pem", s.voters...)
	} else {
		s.synod("entry user add owner_cert.pem --role Administrator --as " + s.admin)
	}
	s.synod("user add other_cert.pem", s.voters...)
	if s.server != nil {
		s.server.leaver = s.invite("leaver", "a member")
	}
	s.synod("member add leaver_cert.pem --yes", s.voters...)
	s.synod("member activate --as leaver --charter none")
	s.voters = append(s.voters, "--as", "leaver")
}

func (s *service) removePeople() {
	if s.ledger == "" {
		s.synod("user remove "+s.idOf("owner"), s.voters...)
	} else {
		s.synod("entry user remove owner_cert.pem --as " + s.admin)
	}
	s.synod("member remove --yes "+s.idOf("leaver"), s.voters...)
}

// store writes the marks. The private one is also in a path or a query, which a log or an index could repeat.
func (s *service) store(owner *caller) {
	if s.ledger == "" {
		owner.must(http.MethodPut, s.url+"/app/notes/"+s.private.value, `{"text": "hello"}`)
		written := owner.must(http.MethodPut, s.url+"/app/notes/1", `{"text": "`+s.private.value+`"}`)
		s.values["tx"] = written.header.Get("X-Ms-Ccf-Transaction-Id")
		s.notePublicWrite("public:prices", owner.must(http.MethodPut, s.url+"/app/prices", s.public.value))
		return
	}
	// A user's ID is in a public table of both types of ledger.
	written := owner.must(http.MethodPatch, s.url+"/app/ledgerUsers/"+s.public.value+"?"+ledgerVersion, `{"assignedRoles": ["Reader"]}`)
	s.notePublicWrite("public:confidentialledger.users", written)
	contents := s.private.value
	if s.ledger == "public" {
		contents = s.public.value
	}
	s.synod("entry append --as owner --collection " + contents + " hello")
	appended := s.synod("entry append --as owner --collection marked --receipt receipt.json --tag " + contents + " " + contents)
	s.values["tx"] = strings.Fields(appended)[1]
	s.synod("entry get --as owner --collection marked --out entry.txt")
	s.synod("entry export entries.jsonl --as owner")

	// The other user may append, but not read.
	owner.must(http.MethodPut, s.url+"/app/roles?"+ledgerVersion, `{"roles": [{"roleName": "writer", "roleActions": ["/content/write"]}]}`)
	s.synod("entry user add other_cert.pem --role writer --as owner")
}

func (s *service) notePublicWrite(table string, written response) {
	id := testkit.Must(synod.ParseTxID(written.header.Get("X-Ms-Ccf-Transaction-Id")))
	s.values["table"], s.values["seqno"] = table, fmt.Sprint(id.SeqNo)
	s.values["before"] = synod.TxID{View: id.View, SeqNo: id.SeqNo - 1}.String()
}

// completeFiles gets the marks into a snapshot, a complete ledger file and a member's copy, as time would.
func (s *service) completeFiles(member *caller) {
	s.synod("proposal create --action trigger_snapshot --vote", s.voters...)
	s.synod("proposal create --action trigger_ledger_chunk --vote", s.voters...)
	for name, path := range map[string]string{"snapshot_name": "/node/snapshot", "chunk_name": "/node/ledger_chunk?since=" + s.values["seqno"]} {
		testkit.Eventually(s.t, patience, "the marked value in "+path, func() bool {
			got := member.call(http.MethodGet, s.url+path, "")
			s.values[name] = filepath.Base(got.path)
			return s.public.isIn(got.body)
		})
	}
	s.values["prefix_name"] = strings.TrimSuffix(s.values["chunk_name"], ".committed") + ".committed_prefix"
	s.values["memberId"], s.values["userId"] = s.idOf("leaver"), s.idOf("owner")
	s.synod("ledger download copy --as leaver")
}

// markKeys marks the private keys of the people, by their first line.
func (s *service) markKeys() {
	testkit.NoError(s.t, filepath.WalkDir(s.run.Dir, func(path string, _ fs.DirEntry, _ error) error {
		if strings.HasSuffix(path, "_privk.pem") {
			line := strings.Split(harness.ReadText(s.t, path), "\n")[1]
			s.keys = append(s.keys, newMark(filepath.Base(path), line))
		}
		return nil
	}))
}

func (s *service) allMarks() []*mark { return append([]*mark{s.private, s.public}, s.keys...) }

// wantEntitled checks that a caller gets a marked value from each route for which the table promises that.
func (s *service) wantEntitled(c *caller, base string, routes []route, who string) {
	s.t.Helper()
	for _, r := range routes {
		if r.who != who {
			continue
		}
		testkit.Retry(s.t, patience, func() error { // a node reads its history in the background
			got := s.try(c, base, r)
			if len(got.marks) == 0 {
				return got.errorf("%s gets no marked value", c.name)
			}
			return nil
		})
	}
}

func (s *service) wantNothing(c *caller, base string, routes []route) {
	s.t.Helper()
	s.wantNone(c, base, routes, s.allMarks())
}

// wantNone tries each route. It also fails if the table says that nobody gets a mark from a route, but the caller does.
func (s *service) wantNone(c *caller, base string, routes []route, forbidden []*mark) {
	s.t.Helper()
	for _, r := range routes {
		got := s.try(c, base, r)
		// An interface that does not accept a route responds with an empty 503.
		isPutOff := got.status == http.StatusAccepted || (got.status >= http.StatusInternalServerError && len(got.body) > 0)
		if got.status == http.StatusTooManyRequests || (isPutOff && r.who != nobody) {
			s.t.Error(got.errorf("%s could not try the route", c.name))
		}
		for _, m := range got.marks {
			if r.who == nobody || slices.Contains(forbidden, m) {
				s.t.Errorf("%s gets %s from %s", c.name, m.name, got.request)
			}
		}
	}
}
