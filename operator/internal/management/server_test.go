package management

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"synod/internal/crypto/identity"
	"synod/internal/managed/armclient"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
	"synod/operator/internal/apiserver/account"
	"synod/operator/internal/resources"
)

func TestMain(m *testing.M) { apiserver.Main(m) }

// service is a running server, and an operator that ends its operations.
type service struct {
	t      *testing.T
	info   *armclient.Info
	token  string
	web    *http.Client
	config *rest.Config
}

func newManager(t *testing.T, config *rest.Config) manager.Manager {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(clientscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	m, err := manager.New(config, manager.Options{
		Scheme: scheme, Metrics: metrics.Options{BindAddress: "0"},
		Client: client.Options{Cache: &client.CacheOptions{EnableReadYourWritesConsistency: ptr.To(true)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// background runs a function until the end of the test.
func background(t *testing.T, run func(ctx context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

// newOperator starts the controllers and a reconciler that starts no nodes.
func newOperator(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	m := newManager(t, account.Use(t, config, "operator", nil))
	store, err := resources.New(t.Context(), m, resources.Options{Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
	if err != nil {
		t.Fatal(err)
	}
	if err := store.AddControllers(m, backupstore.Policy{}); err != nil {
		t.Fatal(err)
	}
	if err := m.Add(manager.RunnableFunc(func(ctx context.Context) error { return apiserver.Reconcile(ctx, store) })); err != nil {
		t.Fatal(err)
	}
	background(t, m.Start)
	direct, err := client.New(config, client.Options{Scheme: m.GetScheme()})
	if err != nil {
		t.Fatal(err)
	}
	release := &v1alpha1.Release{ObjectMeta: metav1.ObjectMeta{Name: "r1"}, Spec: v1alpha1.ReleaseSpec{Image: "r1", HostData: strings.Repeat("a1", 32), Current: true}}
	if err := direct.Create(t.Context(), release); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := direct.Delete(context.Background(), release); err != nil {
			t.Error(err)
		}
	})
	return direct
}

// newService starts the server as a user of the API server, which may be nobody special.
func newService(t *testing.T, config *rest.Config, settings string) *service {
	t.Helper()
	data := t.TempDir()
	file := filepath.Join(data, "api.json")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	pods, err := kubernetes.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	s := &service{t: t, config: config}
	m := newManager(t, config)
	started, ended := make(chan *armclient.Info, 1), make(chan error, 1)
	background(t, func(ctx context.Context) error {
		err := Run(ctx, Options{
			Cluster: m, Pods: pods, Data: data, Config: file, Listen: "127.0.0.1:0", Version: "test", Log: t.Output(), Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
			Namespace: func() (string, error) { return "default", nil },
			Operator:  func(context.Context) (*member.Operator, error) { return nil, errors.New("no keys") },
		}, func(info *armclient.Info) error { started <- info; return nil })
		ended <- err
		return err
	})
	select {
	case s.info = <-started:
	case err := <-ended:
		t.Fatal(err)
	}
	token, err := os.ReadFile(s.info.TokenFile)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(s.info.CA)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}}
	t.Cleanup(transport.CloseIdleConnections)
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	s.token, s.web = strings.TrimSpace(string(token)), &http.Client{Transport: transport, Timeout: 30 * time.Second, Jar: jar}
	return s
}

// call sends a request and returns the status, the headers and the JSON body.
func (s *service) call(method, path, body string) (int, http.Header, map[string]any) {
	s.t.Helper()
	if strings.HasPrefix(path, "/") {
		path = s.info.URL + path
	}
	r, err := http.NewRequestWithContext(s.t.Context(), method, path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+s.token)
	r.Header.Set("Content-Type", "application/json")
	resp, err := s.web.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	var decoded map[string]any
	if len(bytes.TrimSpace(text)) > 0 && text[0] == '{' {
		if err := json.Unmarshal(text, &decoded); err != nil {
			s.t.Fatalf("%s: %v", text, err)
		}
	}
	return resp.StatusCode, resp.Header, decoded
}

// want sends a request, and fails the test if the status is another one.
func (s *service) want(status int, method, path, body string) (http.Header, map[string]any) {
	s.t.Helper()
	got, header, response := s.call(method, path, body)
	if got != status {
		s.t.Fatalf("%s %s: %d instead of %d: %v", method, path, got, status, response)
	}
	return header, response
}

// wait follows an operation to its end, and returns its status.
func (s *service) wait(header http.Header) string {
	s.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); {
		_, _, response := s.call("GET", header.Get("Azure-AsyncOperation"), "")
		if state, _ := response["status"].(string); state == "Succeeded" || state == "Failed" || state == "Canceled" {
			return state
		}
	}
	s.t.Fatal("the operation does not end")
	return ""
}

const (
	groupVersion = "?api-version=2021-04-01"
	ownVersion   = "?api-version=2026-11-01-synod"
	subscription = "/subscriptions/" + model.DefaultSubscription
	provider     = "/providers/Microsoft.ConfidentialLedger/managedCCFs/"
)

func network(t *testing.T, more string) string {
	t.Helper()
	member, err := identity.NewMember("member0", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	cert, err := json.Marshal(member.CertPEM)
	if err != nil {
		t.Fatal(err)
	}
	return `{"location":"westeurope","tags":{"dept":"finance"},"properties":{"nodeCount":3,"allowOperatorShare":true,"memberIdentityCertificates":[{"certificate":` + string(cert) + `,"tags":{"b":1,"a":2}}]` + more + `}}`
}

// TestAPIAndKubectlSeeOneSet makes networks by the API and by kubectl, and finds each in the other place.
func TestAPIAndKubectlSeeOneSet(t *testing.T) {
	config := apiserver.Start(t)
	kubectl := newOperator(t, config)
	s := newService(t, account.Use(t, config, "api", nil), `{"backup":{"stores":{"offsite":"s3://bucket/prefix?endpoint=minio.example"}}}`)

	group := subscription + "/resourceGroups/Team_A"
	s.want(404, "GET", group+groupVersion, "")
	s.want(201, "PUT", group+groupVersion, `{"location":"westeurope","tags":{"a":"b"}}`)
	s.want(200, "PUT", group+groupVersion, `{"location":"westeurope","tags":{"a":"b"}}`)
	header, made := s.want(201, "PUT", group+provider+"Bank"+ownVersion, network(t, `,"backupPolicy":{"target":"s3://access:secret-token@bucket/x?endpoint=minio.example","every":"24h"}`))
	if made["properties"].(map[string]any)["provisioningState"] != "Accepted" { //nolint:forcetypeassert // a response of ours
		t.Errorf("got %+v, want the state Accepted", made)
	}
	if state := s.wait(header); state != "Succeeded" {
		t.Errorf("got %+v, want Succeeded", state)
	}
	_, got := s.want(200, "GET", group+provider+"bank"+ownVersion, "")
	if got["name"] != "Bank" || got["properties"].(map[string]any)["provisioningState"] != "Succeeded" { //nolint:forcetypeassert // the same
		t.Errorf("got %+v, want Bank in the state Succeeded", got)
	}
	o := new(v1alpha1.Network)
	key := client.ObjectKey{Namespace: resources.Namespace(model.DefaultSubscription, "Team_A"), Name: "bank"}
	if err := kubectl.Get(t.Context(), key, o); err != nil {
		t.Fatal(err)
	}
	if text, err := json.Marshal(o); err != nil || bytes.Contains(text, []byte("secret-token")) || o.Spec.Backup.Credentials == nil {
		t.Errorf("the resource has the keys of the backup store: %s", text)
	}
	secret := new(corev1.Secret)
	if err := kubectl.Get(t.Context(), client.ObjectKey{Namespace: key.Namespace, Name: o.Spec.Backup.Credentials.Name}, secret); err != nil {
		t.Fatal(err)
	}
	if string(secret.Data[resources.KeySecret]) != "secret-token" || len(secret.OwnerReferences) != 1 || secret.OwnerReferences[0].UID != o.UID {
		t.Errorf("got %+v, want the token, in a Secret that the resource owns", secret)
	}

	// By kubectl, in a namespace that the API has not made.
	namespace := apiserver.Namespace(t, kubectl)
	if err := kubectl.Create(t.Context(), &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "shop"}, Spec: v1alpha1.NetworkSpec{Nodes: 1, AllowOperatorShare: true}}); err != nil {
		t.Fatal(err)
	}
	other := subscription + "/resourceGroups/" + namespace
	for deadline := time.Now().Add(2 * time.Minute); ; {
		status, _, found := s.call("GET", other+provider+"shop"+ownVersion, "")
		if properties, _ := found["properties"].(map[string]any); status == 200 && properties["provisioningState"] == "Succeeded" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(found)
		}
	}
	s.want(200, "GET", other+groupVersion, "")
	_, groups := s.want(200, "GET", subscription+"/resourcegroups"+groupVersion, "")
	if text, err := json.Marshal(groups); err != nil || !bytes.Contains(text, []byte(`"Team_A"`)) || !bytes.Contains(text, []byte(`"`+namespace+`"`)) {
		t.Errorf("got %s, want both groups", text)
	}
	s.want(200, "POST", "/portal/v1/session", `{"token":"`+s.token+`"}`)
	_, summary := s.want(200, "GET", "/portal/v1/summary", "")
	if text, err := json.Marshal(summary); err != nil || !bytes.Contains(text, []byte("shop")) || !bytes.Contains(text, []byte("Bank")) {
		t.Errorf("the portal lacks a network: %s", text)
	}
	header, _ = s.want(202, "PATCH", other+provider+"shop"+ownVersion, `{"properties":{"nodeCount":3}}`)
	if state := s.wait(header); state != "Succeeded" {
		t.Errorf("got %+v, want Succeeded", state)
	}
	if err := kubectl.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "shop"}, o); err != nil || o.Spec.Nodes != 3 {
		t.Errorf("got %+v, %+v, want 3 nodes", o.Spec, err)
	}

	// Refusals of Kubernetes are refusals of the API.
	if _, response := s.want(400, "PUT", group+provider+"bank-primary"+ownVersion, network(t, "")); !strings.Contains(response["error"].(map[string]any)["message"].(string), "cannot end with -primary") { //nolint:forcetypeassert // a response of ours
		t.Errorf("got %+v, want a refusal of the suffix -primary", response)
	}
	for address, why := range map[string]string{
		"s3://bucket/x?credentials=default/other": "credentials", "file:///backups": "directory", "store:none": "store:offsite",
	} {
		_, response := s.want(400, "POST", group+provider+"bank/backup"+ownVersion, `{"uri":"`+address+`"}`)
		if text, err := json.Marshal(response); err != nil || !bytes.Contains(text, []byte(why)) {
			t.Errorf("%s: got %s, want %q", address, text, why)
		}
	}

	// The networks of a group go with it.
	for _, one := range []string{group, other} {
		header, _ = s.want(202, "DELETE", one+groupVersion, "")
		for deadline := time.Now().Add(2 * time.Minute); ; {
			status, _, response := s.call("GET", header.Get("Location"), "")
			if status == 200 {
				break
			}
			if status != 202 || time.Now().After(deadline) {
				t.Fatalf("got %+v, %+v, want a successful operation", status, response)
			}
		}
		s.want(404, "GET", one+groupVersion, "")
	}
	var left v1alpha1.NetworkList
	if err := kubectl.List(t.Context(), &left); err != nil || len(left.Items) != 0 {
		t.Errorf("%d networks are left, %v", len(left.Items), err)
	}
}

// TestForeignGroupsAreRefused tries groups that are namespaces of others.
func TestForeignGroupsAreRefused(t *testing.T) {
	config := apiserver.Start(t)
	kubectl := newOperator(t, config)
	s := newService(t, config, `{}`)
	body := `{"location":"westeurope"}`
	refused := func(group, why string) {
		t.Helper()
		status, _, response := s.call("PUT", subscription+"/resourceGroups/"+group+groupVersion, body)
		if text, err := json.Marshal(response); err != nil || status < 400 || status >= 500 || !bytes.Contains(text, []byte(why)) {
			t.Errorf("%s: got %d %s, want 4xx with %q", group, status, text, why)
		}
	}
	refused("kube-system", "kubectl label namespace kube-system managed.synod/resource-group=true")
	refused(resources.Namespace("other", "team"), "reserved")
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "opened", Labels: map[string]string{v1alpha1.LabelGroup: "true"}}}
	if err := kubectl.Create(t.Context(), ns); err != nil {
		t.Fatal(err)
	}
	s.want(201, "PUT", subscription+"/resourceGroups/opened"+groupVersion, body)

	s = newService(t, account.Use(t, config, "api", map[string]any{"api": map[string]any{"createNamespaces": false}}), `{}`)
	refused("new", "kubectl create namespace new")
}
