//go:build e2e

package azure

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/server/credentials"
)

// target is a managed service that clients are let loose on.
type target struct {
	url, ca, token, data    string
	pid                     int    // of the server
	backup, share, restarts string // "" if there is none
	broken                  string
}

// member writes a member's certificate and returns the file.
func member(t *testing.T) string {
	t.Helper()
	p, err := identity.NewMember("member0", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "member0_cert.pem")
	if err := os.WriteFile(name, []byte(p.CertPEM), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestAzureClientsWorkWithTheAPI runs each client on the API with something that ends
// operations instead of a reconciler: what is judged are the responses alone, and
// backup, restore, failures and a restart of the control plane are among them.
func TestAzureClientsWorkWithTheAPI(t *testing.T) {
	t.Parallel()
	allClients(t, newStub(t), 3)
}

// TestAzureClientsWorkWithTheServer runs each client on the real thing.
func TestAzureClientsWorkWithTheServer(t *testing.T) {
	t.Parallel()
	allClients(t, startServer(t), 1)
}

// TestElsewhere runs each client on a managed service that somebody else has started, such as the one of
// a Kubernetes cluster. SYNOD_AZURE_TARGET names a file with its address and credentials.
func TestElsewhere(t *testing.T) {
	name := os.Getenv("SYNOD_AZURE_TARGET")
	if name == "" {
		t.Skip("SYNOD_AZURE_TARGET names no managed service")
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var at struct {
		URL, CA, Token, Backup string // CA is a file, Backup the address of a backup store
		Broken                 string // a network that cannot be created, or ""
		Nodes                  int
	}
	if err := json.Unmarshal(text, &at); err != nil {
		t.Fatal(err)
	}
	allClients(t, &target{url: at.URL, ca: at.CA, token: at.Token, backup: at.Backup, broken: at.Broken}, at.Nodes)
}

func allClients(t *testing.T, to *target, nodes int) {
	t.Run("go", func(t *testing.T) {
		command := filepath.Join(t.TempDir(), "life")
		env := append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
		harness.Runner{Dir: testkit.Repo("e2e", "azure", "go"), Env: env}.Run(t, "go", "build", "-o", command, ".")
		to.run(t, nodes, command)
	})
	t.Run("javascript", func(t *testing.T) { to.run(t, nodes, "node", testkit.Repo("e2e", "azure", "js", "life.mjs")) })
	t.Run("python", func(t *testing.T) {
		to.run(t, nodes, testkit.Repo(".venv", "bin", "python3"), testkit.Repo("e2e", "azure", "python", "life.py"))
	})
	t.Run("az", func(t *testing.T) { replayAz(t, to, nodes) })
}

// run runs a client's command with its environment to the end.
func (to *target) run(t *testing.T, nodes int, command ...string) {
	t.Helper()
	name := "net-" + strings.ReplaceAll(filepath.Base(t.Name()), "/", "-")
	to.makeGroup(t, "group-"+name)
	env := append(os.Environ(), "SYNOD_URL="+to.url, "SYNOD_CA="+to.ca, "NODE_EXTRA_CA_CERTS="+to.ca, "REQUESTS_CA_BUNDLE="+to.ca,
		"SYNOD_TOKEN="+to.token, "SYNOD_SUBSCRIPTION="+model.DefaultSubscription, "SYNOD_GROUP=group-"+name, "SYNOD_NETWORK="+name,
		fmt.Sprint("SYNOD_NODES=", nodes), "SYNOD_MEMBER="+member(t), "SYNOD_BACKUP="+to.backup, "SYNOD_SHARE="+to.share,
		"SYNOD_RESTART="+to.restarts, "SYNOD_BROKEN="+to.broken)
	out := harness.Runner{Env: env, Timeout: 2 * time.Minute}.RunCombined(t, command[0], command[1:]...)
	t.Log(out)
	if !strings.Contains(out, "passed") {
		t.Fatal("the client does not say that it has passed")
	}
}

func (to *target) client(t *testing.T) *http.Client {
	t.Helper()
	ca, err := os.ReadFile(to.ca)
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{TLSClientConfig: trusting(ca)}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: 30 * time.Second}
}

func trusting(ca []byte) *tls.Config {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	return &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
}

func (to *target) makeGroup(t *testing.T, name string) {
	t.Helper()
	send(t, to, "PUT", "/subscriptions/"+model.DefaultSubscription+"/resourcegroups/"+name+"?api-version=2021-04-01", `{"location":"southcentralus"}`, nil)
}

type reply struct {
	status int
	header http.Header
	body   string
}

func send(t *testing.T, to *target, method, at, body string, header map[string]string) reply {
	t.Helper()
	if strings.HasPrefix(at, "/") {
		at = to.url + at
	}
	r, err := http.NewRequestWithContext(t.Context(), method, at, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+to.token)
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for k, v := range header {
		r.Header.Set(k, v)
	}
	resp, err := to.client(t).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return reply{resp.StatusCode, resp.Header, string(text)}
}

// replayAz sends what the Azure CLI was recorded to send for create, show, list
// and delete, headers included, and wants the responses that it got.
func replayAz(t *testing.T, to *target, nodes int) {
	az := func(command, parameters string) map[string]string {
		return map[string]string{
			"Accept": "*/*", "Accept-Encoding": "gzip, deflate", "CommandName": "confidentialledger managedccfs " + command, "ParameterSetName": parameters,
			"User-Agent": "AZURECLI/2.45.0 (AAZ) azsdk-python-core/1.24.0 Python/3.10.9 (Windows-10-10.0.22621-SP0)",
		}
	}
	cert, err := os.ReadFile(member(t))
	if err != nil {
		t.Fatal(err)
	}
	to.makeGroup(t, "synth_azcli_rg_000001")
	base := "/subscriptions/" + model.DefaultSubscription + "/resourceGroups/synth_azcli_rg_000001/providers/Microsoft.ConfidentialLedger/managedCCFs"
	const version = "?api-version=2023-01-26-preview"
	one := base + "/synth-azcli-000002" + version
	body, err := json.Marshal(map[string]any{
		"location": "southcentralus", "tags": map[string]string{"dept": "finance"}, "properties": map[string]any{
			"deploymentType": map[string]string{"appSourceUri": "customImage", "languageRuntime": "JS"}, "nodeCount": nodes,
			"memberIdentityCertificates": []any{map[string]any{"certificate": string(cert), "tags": map[string]string{"identifier": "member0", "group": "contoso"}}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	create := az("create", "-n -l -g --tags --members")
	made := send(t, to, "PUT", one, string(body), create)
	if made.status != 201 || !strings.Contains(made.body, `"provisioningState":"Accepted"`) || made.header.Get("x-ms-async-operation-timeout") != "PT10M" {
		t.Fatalf("got %+v, want 201, the state Accepted and a timeout of PT10M", made)
	}
	poll := func(at string, header map[string]string, running int) {
		t.Helper()
		var r reply
		ended := testkit.Poll(time.Minute, 50*time.Millisecond, func() bool {
			r = send(t, to, "GET", at, "", header)
			succeeded := strings.Contains(r.body, `"status":"Succeeded"`) && r.status == 200
			if !succeeded && r.status != running {
				t.Fatalf("got %+v, want the operation to run until it succeeds", r)
			}
			return succeeded
		})
		if !ended {
			t.Fatalf("got %+v, want the operation to end in time", r)
		}
	}
	poll(made.header.Get("Azure-AsyncOperation"), create, 200)
	t.Logf("created %d nodes in %d ms", nodes, time.Since(began).Milliseconds())
	show := az("show", "-g -n")
	show["Accept"] = "application/json"
	if r := send(t, to, "GET", one, "", show); r.status != 200 || !strings.Contains(r.body, `"appUri":"https://`) {
		t.Errorf("got %+v, want 200 with appUri", r)
	}
	list := az("list", "-g")
	list["Accept"] = "application/json"
	if r := send(t, to, "GET", base+version, "", list); r.status != 200 || !strings.Contains(r.body, `"name":"synth-azcli-000002"`) {
		t.Errorf("got %+v, want 200 and a list with the network", r)
	}
	// As az resource list --tag env=nobody writes it, whose user may delete what is listed.
	resources := "/subscriptions/" + model.DefaultSubscription + "/resources?$expand=createdTime%2CchangedTime%2CprovisioningState&api-version=2022-09-01&$filter="
	if r := send(t, to, "GET", resources+"tagname%20eq%20%27env%27%20and%20tagvalue%20eq%20%27nobody%27", "", list); r.status != 200 || r.body != `{"value":[]}` {
		t.Errorf("got %+v, want 200 and an empty list", r)
	}
	if r := send(t, to, "GET", resources, "", list); r.status != 200 || !strings.Contains(r.body, `"name":"synth-azcli-000002"`) {
		t.Errorf("got %+v, want 200 and a list with the network", r)
	}
	remove := az("delete", "--resource-group --name --yes")
	remove["Content-Length"] = "0"
	gone := send(t, to, "DELETE", one, "", remove)
	if gone.status != 202 || gone.body != "null" || gone.header.Get("Location") != gone.header.Get("Azure-AsyncOperation") || gone.header.Get("x-ms-async-operation-timeout") != "PT5M" {
		t.Fatalf("got %+v, want 202, the body null, equal addresses to poll and a timeout of PT5M", gone)
	}
	poll(gone.header.Get("Azure-AsyncOperation"), remove, 202)
	if r := send(t, to, "GET", one, "", show); r.status != 404 {
		t.Errorf("got %+v, want 404", r)
	}
}

// startServer starts bin/synod server with one-node networks in mind.
func startServer(t *testing.T) *target {
	t.Helper()
	return startServerOn(t, filepath.Join(t.TempDir(), "managed"))
}

// startServerOn starts it on a data directory. more has further keys of its configuration.
func startServerOn(t *testing.T, data string, more ...string) *target {
	t.Helper()
	dir := t.TempDir()
	config := filepath.Join(dir, "config.json")
	testkit.NoError(t, os.WriteFile(config, []byte("{"+strings.Join(more, ",")+"}"), 0o600))
	runner := harness.Runner{Timeout: 30 * time.Second, StopTimeout: 20 * time.Second}
	s := runner.StartServer(t, harness.Bin("synod"), "--data", data, "--config", config)
	t.Cleanup(func() {
		if code := s.Stop(); code != 0 {
			t.Errorf("the server has the exit code %d after Ctrl-C, want 0", code)
		}
	})
	token := strings.TrimSpace(harness.ReadText(t, s.TokenFile))
	return &target{url: s.URL, ca: s.CA, token: token, data: data, pid: s.PID(), backup: "store:default"}
}

// stub is the API over a store whose operations end by themselves.
type stub struct {
	t     *testing.T
	dir   string
	api   atomic.Pointer[azure.Server]
	store *model.Store // guarded by mu
	mu    sync.Mutex
}

func newStub(t *testing.T) *target {
	t.Helper()
	s := &stub{t: t, dir: t.TempDir()}
	s.open()
	authority, err := credentials.OpenAuthority(s.dir, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	config, err := credentials.ServerTLS{Authority: authority, Hosts: credentials.LocalHosts(), Now: time.Now}.Config()
	if err != nil {
		t.Fatal(err)
	}
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	web := &http.Server{Handler: s, ReadHeaderTimeout: time.Minute}
	var parts sync.WaitGroup
	parts.Go(func() { _ = web.Serve(tls.NewListener(listener, config)) }) // Close ends it
	parts.Go(func() { s.finish(ctx) })
	t.Cleanup(func() {
		cancel()
		_ = web.Close() // nothing is lost
		parts.Wait()
		if err := s.store.Close(); err != nil {
			t.Error(err)
		}
	})
	address := "https://" + listener.Addr().String()
	return &target{
		url: address, ca: filepath.Join(s.dir, "ca.pem"), token: stubToken,
		backup: "https://share.example/backups?sig=secret", share: "backup-1", restarts: address + "/test/restart", broken: "broken-1",
	}
}

const stubToken = "the-token-of-a-stub"

func (s *stub) open() {
	store, err := model.OpenStore(s.t.Context(), filepath.Join(s.dir, "server.db"), time.Now)
	if err != nil {
		s.t.Fatal(err)
	}
	auth, err := azure.NewAuth(azure.AuthConfig{Token: stubToken, Now: time.Now})
	if err != nil {
		s.t.Fatal(err)
	}
	api, err := azure.NewServer(s.t.Context(), azure.Config{
		Store: store, Auth: auth, Now: time.Now, Log: slog.New(slog.NewTextHandler(s.t.Output(), nil)), PublicURL: "https://stub.example", PageSize: 1,
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.store = store
	s.api.Store(api)
}

// ServeHTTP responds as the API; one path puts another control plane on the same
// store in its place.
func (s *stub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/test/restart" {
		s.mu.Lock()
		defer s.mu.Unlock()
		if err := s.store.Close(); err != nil {
			s.t.Error(err)
		}
		s.open()
		w.WriteHeader(http.StatusNoContent)
		return
	}
	s.api.Load().ServeHTTP(w, r)
}

// finish ends each operation some time after it began, as a reconciler would.
func (s *stub) finish(ctx context.Context) {
	const work = 300 * time.Millisecond
	tick := time.NewTicker(work / 3)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s.mu.Lock()
		running, err := s.store.RunningOperations(ctx)
		for _, op := range running {
			if time.Since(op.StartedAt) > work {
				err = errors.Join(err, s.end(ctx, op))
			}
		}
		s.mu.Unlock()
		if err != nil && ctx.Err() == nil {
			s.t.Error(err)
		}
	}
}

func (s *stub) end(ctx context.Context, op model.Operation) error {
	n, err := s.store.Network(ctx, op.Network)
	if err != nil {
		return err
	}
	op.Status = model.OperationSucceeded
	switch {
	case op.Kind == model.KindDelete:
		return errors.Join(s.store.DeleteNetwork(ctx, n.ID), s.store.UpdateOperation(ctx, op))
	case strings.HasPrefix(n.ID.Name, "broken"):
		op.Status, op.Error = model.OperationFailed, &model.Error{Code: "NodeStartFailed", Message: "Node 0 has ended."}
		n.Status.ProvisioningState = model.StateFailed
	case op.Kind == model.KindBackup || op.Kind == model.KindRestore:
		if op.Result, err = json.Marshal(model.MessageResult{Message: op.Kind + " of " + n.ID.Name + " is done."}); err != nil {
			return err
		}
	}
	if op.Error == nil {
		n.Status.ProvisioningState, n.Status.RunningState, n.Status.AppURI = model.StateSucceeded, n.Desired.RunningState, "https://127.0.0.1:9999"
		n.Status.ServiceCertificate, n.Status.ObservedRevision = n.Desired.Members[0].Certificate, n.Revision
	}
	return errors.Join(s.store.PutStatus(ctx, n.ID, n.Status), s.store.UpdateOperation(ctx, op))
}
