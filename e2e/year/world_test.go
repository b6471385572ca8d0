//go:build e2e && linux

package year

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"synod/e2e/harness"
	"synod/e2e/year/observer"
	"synod/internal/lab/testkit"
)

const (
	network   = "book"
	nodeCount = 3

	portsOfAWorld = 4 // the server, the network, and two clients
)

// world is the network of one seed, with all that surrounds it. Only the test's own goroutine uses it.
type world struct {
	t      *testing.T
	seed   uint64
	plan   plan
	begun  int // the number of events that have begun
	random *rand.Rand
	log    *log.Logger

	dir          string // has the logs
	machine      string // the server's working directory, with its clock and its disk
	data         string // the server's data directory, on that disk
	disk, home   disk   // home has a directory for the machine of each person
	port         int
	url, webhook string
	server       *exec.Cmd
	store        *store
	operator     *person
	members      []*person // with those who are admitted, but not active yet
	clients      []*verifyingClient
	observer     *observer.Observer

	shareKeys   shareKeys
	filesReadAt time.Time

	founded bool // from then on, the actions of people count
	actions actions
	keys    int              // the number of members' keys that were made
	votes   map[string]*vote // that a fault has interrupted, by their commands
	decided int              // the number of votes that have passed
	users   []string         // whom members have given a role

	managedSince time.Time     // when the present server's directory got the network
	alertsSince  time.Time     // from when on the server remembers its alerts
	peopleTime   time.Duration // that people have spent on steps of repairs
	episode      episode
	oldRelease   string // the name of the last release, until its last node has gone
	sealed       bool   // members allow a sealed resume
	newMembers   bool   // members or their keys have changed, or a user was removed, since the last restore
	confirming   bool   // members vote for retention, and have read its warning
	ballast      bool   // the ledger was made long
}

// verifyingClient is synod proxy with the trust file of the first day.
type verifyingClient struct {
	*person
	address   string
	process   *exec.Cmd
	lastWords string // of the last process that could not start
}

func newWorld(t *testing.T, seed uint64, p plan, s3 *minio.Client, port int) *world {
	dir, err := os.MkdirTemp("", fmt.Sprintf("year-%d-", seed)) //nolint:usetesting // it stays after a failure
	testkit.NoError(t, err)
	w := &world{t: t, seed: seed, plan: p, dir: dir, machine: filepath.Join(dir, "server"), port: port, url: "https://" + local(port+1)}
	w.random = rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // a seed must repeat
	w.log = log.New(w.openLog("year"), "", log.Ltime|log.Lmicroseconds)
	t.Logf("seed %d, in %s: %s", seed, dir, p)
	w.store = newStore(t, s3, fmt.Sprint("public-", port), !slices.ContainsFunc(p, func(s step) bool { return s.erases }))
	w.disk, w.home = newDisk(t, w.machine), newDisk(t, filepath.Join(dir, "members"))
	w.data = filepath.Join(w.disk.dir, "data")
	w.actions, w.shareKeys = actions{}, shareKeys{}
	w.votes = map[string]*vote{}
	w.operator = w.newPerson("operator")
	w.setClock(0)
	t.Cleanup(w.end)
	return w
}

func local(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// end stops everything. After a failure, it keeps the files, and says how to repeat the run.
func (w *world) end() {
	w.endProcesses()
	w.endMembersProcesses()
	if !w.t.Failed() {
		w.disk.unmount()
		w.home.unmount()
		if !*keepFlag {
			testkit.NoError(w.t, os.RemoveAll(w.dir))
		}
		return
	}
	repeat := fmt.Sprintf("make year YEAR_SEEDS=%d YEAR_EVENTS=%d", w.seed, len(w.plan))
	if *planFlag != "" {
		repeat = fmt.Sprintf("make year YEAR_SEEDS=%d YEAR_PLAN='%s'", w.seed, w.plan)
	}
	w.t.Logf("seed %d has failed after these events: %s\nlogs: %s (begin with year.log)\nto repeat: %s", w.seed, w.plan[:w.begun], w.dir, repeat)
	// The disks are mounted only in this test's namespace, and until its end.
	testkit.NoError(w.t, os.CopyFS(filepath.Join(w.dir, "networks"), os.DirFS(filepath.Join(w.data, "networks"))))
}

// found creates the network, and starts its clients and the observer. The first check sets up the keepers.
func (w *world) found() {
	bin := *binFlag
	create := []string{"network", "create", network, "--kind", "ledger", "--node-count", fmt.Sprint(nodeCount), "--after-reboot", "keepers"}
	if w.plan.upgrades() {
		if *oldFlag == "" {
			w.t.Fatal("this plan needs the binaries of the last release: pass -old")
		}
		bin = *oldFlag
	}
	for range 3 {
		m := w.newMember()
		w.members = append(w.members, m)
		create = append(create, "--members", fmt.Sprintf("{certificate:%s,identifier:%s,encryption-key:%s}", w.certificateOf(m), m.name, w.encryptionKeyOf(m)))
	}
	w.newObserver()
	w.alertsSince = time.Now()
	w.startServer(bin)
	w.mustWith(w.operator, bin, create...)
	first := filepath.Join(w.dir, "first_cert.pem")
	w.mustWith(w.operator, bin, "identity", "get", "--out", first)
	for _, m := range w.members {
		w.mustWith(m, bin, "member", "activate", "--as", m.key, "--service-cert", first)
		m.activated = true
	}
	w.mustWith(w.operator, bin, "network", "wait", network, "--healthy")
	for _, m := range w.members {
		w.mustWith(m, bin, "trust", "write", "--service-cert", first, "--out", trustFile)
	}
	w.mustWith(w.operator, bin, scheduleBackups...)
	for _, c := range w.clients {
		// The first members are the ledger's first administrators, and stay so when they leave.
		for _, file := range []string{trustFile, "member0_cert.pem", "member0_privk.pem"} {
			w.handOver(w.members[0], file, c.dir)
		}
		w.startClient(c)
	}
	var observing sync.WaitGroup
	observing.Go(func() { w.observer.Run(w.t.Context()) })
	w.t.Cleanup(observing.Wait)
	now := time.Now()
	w.managedSince, w.episode.began = now, now
	if w.plan.upgrades() {
		w.upgradeServer()
	}
	w.hastenAlerts()
	w.founded = true
}

// upgradeServer replaces the server of the last release while clients write. It does so before the first event,
// because the year judges this build. The nodes stay until the event "upgrade".
func (w *world) upgradeServer() {
	w.oldRelease = w.releases()[0].Name
	w.awaitClients()
	w.kill(&w.server)
	w.startServer(*binFlag)
}

func (w *world) releases() (all []struct{ Name string }) {
	testkit.NoError(w.t, json.Unmarshal([]byte(w.must("server", "releases", "list", "-o", "json")), &all))
	return all
}

var scheduleBackups = []string{"backup", "schedule", network, "--to", "store:offsite", "--continuous"}

func (w *world) newObserver() {
	user, err := tls.LoadX509KeyPair(filepath.Join(w.members[0].dir, "member0_cert.pem"), filepath.Join(w.members[0].dir, "member0_privk.pem"))
	testkit.NoError(w.t, err)
	config := observer.Config{
		Service: w.url, User: user, Token: w.token, Bucket: w.store.directURL(), Logf: w.log.Printf,
		Data: w.data, SecretOf: w.secretOf,
		Network: "https://" + local(w.port) + "/subscriptions/00000000-0000-0000-0000-000000000001/resourceGroups/default" +
			"/providers/Microsoft.ConfidentialLedger/managedCCFs/" + network,
	}
	for i := range 2 {
		c := &verifyingClient{person: w.newPerson(fmt.Sprint("client", i)), address: local(w.port + 2 + i)}
		w.clients = append(w.clients, c)
		config.Clients = append(config.Clients, "http://"+c.address)
	}
	w.observer = observer.New(config)
	receiver := httptest.NewServer(w.observer)
	w.t.Cleanup(receiver.Close)
	w.webhook = receiver.URL
}

// token returns the server's token, or "" while its directory is lost.
func (w *world) token() string {
	text, err := os.ReadFile(filepath.Join(w.data, "token"))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

func (w *world) startClient(c *verifyingClient) {
	c.process = w.start(c.person, c.name, c.dir, *binFlag, "proxy", "--policy", trustFile, "--as", "member0", "--listen", c.address, "--state", c.name+".json", "--timeout", "10s")
}

// restartClients does what a service manager does. A proxy that boots before its service ends after its --timeout.
func (w *world) restartClients() {
	for _, c := range w.clients {
		if c.process == nil || !hasEnded(c.process) {
			continue
		}
		w.log.Printf("%s has ended: %v", c.name, c.process.Wait())
		c.process = nil
		c.lastWords = w.lastOutput(c.name)
		if strings.Contains(c.lastWords, "\nhttp://"+c.address) {
			w.require(noReturn, fmt.Errorf("%s has ended after its start: %s", c.name, c.lastWords))
		}
		w.startClient(c)
	}
}

func (w *world) startServer(bin string) {
	type object = map[string]any
	config := object{
		"listen":        local(w.port),
		"endpoint":      object{"portsFrom": w.port + 1, "portsTo": w.port + 1},
		"backup":        object{"stores": object{"offsite": w.store.address()}},
		"notifications": object{"webhooks": []object{{"url": w.webhook, "secret": "whsec_" + strings.Repeat("QUJD", 10)}}},
		"certificates":  object{"nodeSeconds": 180, "serviceSeconds": 240, "serverSeconds": 120},
	}
	w.observer.ServerStarts()
	w.server = w.start(w.operator, "server", w.machine, bin, "server", "--config", harness.WriteJSON(w.t, filepath.Join(w.dir, "server.json"), config))
	testkit.Retry(w.t, *patience, func() error {
		conn, err := new(net.Dialer).DialContext(w.t.Context(), "tcp", local(w.port))
		if err != nil {
			return fmt.Errorf("%s: the server does not start: %w", noReturn, err)
		}
		return conn.Close()
	})
}

// hastenAlerts lets the alerts begin without their usual minutes of delay, as the portal's page does it.
func (w *world) hastenAlerts() {
	origin := "https://" + local(w.port)
	browser := observer.NewClient()
	browser.Jar = testkit.Must(cookiejar.New(nil))
	defer browser.CloseIdleConnections()
	send := func(method, path, body string) error {
		_, _, err := observer.Send(w.t.Context(), browser, method, origin+"/portal/v1/"+path, body, http.Header{"Origin": {origin}})
		return err
	}
	testkit.Retry(w.t, *patience, func() error { return send(http.MethodPost, "session", fmt.Sprintf(`{"token":%q}`, w.token())) })
	for _, rule := range observer.Rules {
		testkit.NoError(w.t, send(http.MethodPut, "alerts/rules", fmt.Sprintf(`{"rule":%q,"forSeconds":0}`, rule)))
	}
}
