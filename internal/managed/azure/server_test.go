package azure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

func TestFullDiskIsReported(t *testing.T) {
	s := newService(t, func(c *Config) {
		c.ListBackups = func(context.Context, string) ([]model.BackupRecord, error) {
			return nil, fmt.Errorf("list: %w", model.ErrDiskFull)
		}
	})
	s.makeGroup(t)
	if a := s.want(t, 507, "GET", sub+"/providers/Microsoft.ConfidentialLedger/backups"+ownQuery, ""); a.code(t) != CodeInsufficientStorage {
		t.Errorf("got %v, want code %v", a.body, CodeInsufficientStorage)
	}
	if !strings.Contains(s.logs.String(), "disk is full") {
		t.Errorf("logged: %s", s.logs)
	}
	s.logs.Reset()
}

func TestPathsIgnoreCaseAndTrailingSlash(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/Bank"+azure, createBody())
	for _, path := range []string{
		base + "/Bank", base + "/BANK/", strings.ToLower(base) + "/bank", strings.ToUpper(base) + "/bank",
		strings.Replace(base, "managedCCFs", "%6danagedCCFs", 1) + "/b%61nk",
	} {
		if a := s.want(t, 200, "GET", path+azure, ""); a.field(t, "name") != "Bank" {
			t.Errorf("got %v, want name Bank", a.body)
		}
	}
	for _, path := range []string{base, base + "/", sub + "/providers/Microsoft.ConfidentialLedger/managedCCFs/"} {
		a := s.want(t, 200, "GET", path+azure+"&$filter=ledgerType%20eq%20%27Public%27", "")
		if list := a.field(t, "value").([]any); len(list) != 1 {
			t.Errorf("got %v, want one network", a.body)
		}
	}
	s.want(t, 204, "HEAD", base+"/bank"+azure, "")
	s.want(t, 404, "GET", strings.Replace(base, "/providers", "//providers", 1)+"/bank"+azure, "")
}

func TestWritesAreThrottled(t *testing.T) {
	s := newService(t, func(c *Config) { c.WritesMax = 3 })
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/one"+azure, createBody())
	if a := s.want(t, 201, "PUT", base+"/one"+azure, createBody()); a.header.Get("X-Ms-Ratelimit-Remaining-Subscription-Writes") != "0" {
		t.Errorf("got %+v, want X-Ms-Ratelimit-Remaining-Subscription-Writes 0", a.header)
	}
	a := s.want(t, 429, "PUT", base+"/one"+azure, createBody())
	if a.code(t) != CodeTooManyRequests || a.header.Get("Retry-After") != "1" {
		t.Errorf("got %+v, %v, want code %v and Retry-After 1", a.header, a.body, CodeTooManyRequests)
	}
	s.want(t, 200, "GET", base+"/one"+azure, "")
	s.clock.move(time.Second)
	s.want(t, 201, "PUT", base+"/one"+azure, createBody())
}

func TestRequestIDs(t *testing.T) {
	s := newService(t)
	a := s.want(t, 200, "GET", "/subscriptions"+azure, "", "x-ms-client-request-id", "mine-1", "x-ms-correlation-request-id", "theirs")
	if a.header.Get("X-Ms-Client-Request-Id") != "mine-1" || a.header.Get("X-Ms-Correlation-Request-Id") != "theirs" || len(a.header.Get("X-Ms-Request-Id")) != 36 {
		t.Errorf("got %+v, want the client's IDs echoed, and a request ID of 36 characters", a.header)
	}
	a = s.want(t, 200, "GET", "/subscriptions"+azure, "", "x-ms-client-request-id", "a b", "x-ms-correlation-request-id", strings.Repeat("x", 1000))
	if a.header.Get("X-Ms-Client-Request-Id") != "" || a.header.Get("X-Ms-Correlation-Request-Id") != a.header.Get("X-Ms-Request-Id") {
		t.Errorf("got %+v, want no client request ID, and the request ID as correlation ID", a.header)
	}
}

func TestMetricsShowNodesAndRequests(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	s.finish(t)
	a := s.want(t, 200, "GET", "/metrics", "")
	for _, want := range []string{
		`synod_network_nodes{health="Ok",network="bank"} 3`, `synod_server_requests_total{code="201"} 2`, `synod_network_info{network="bank",release="",running="Active",state="Succeeded"} 1`,
	} {
		if !strings.Contains(a.body, want+"\n") {
			t.Errorf("no %s in %s", want, a.body)
		}
	}
	s.want(t, 400, "GET", "/metrics?nodes=no", "")
	s.want(t, 401, "GET", "/metrics", "", "Authorization", "")
	s.want(t, 200, "GET", "/healthz", "", "Authorization", "")
}

// TestClientSecretsAreNeverReturned looks for a token that a client sent in everything that
// goes out.
func TestClientSecretsAreNeverReturned(t *testing.T) {
	s := newService(t, func(c *Config) {
		c.CheckTarget = func(a string) error {
			if strings.Contains(a, "refused") {
				return fmt.Errorf("it is refused")
			}
			return nil
		}
	})
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	s.finish(t)
	var out []response
	out = append(out, s.want(t, 400, "POST", base+"/bank/backup"+azure, `{"uri":"https://refused/?sig=hush"}`))
	out = append(out, s.want(t, 202, "POST", base+"/bank/backup"+azure, `{"uri":"https://x/?sig=hush"}`))
	out = append(out, s.want(t, 409, "POST", base+"/bank/backup"+azure, `{"uri":"https://x/?sig=hush"}`))
	poll := out[1].link(t, "Azure-AsyncOperation")
	for _, path := range []string{poll, strings.Replace(poll, statusVersion, OwnVersion, 1), base + "/bank/operations" + ownQuery, base + "/bank/audit" + ownQuery, base + "/bank" + ownQuery, "/metrics"} {
		out = append(out, s.want(t, 200, "GET", path, ""))
	}
	for _, a := range out {
		if strings.Contains(a.body, "hush") {
			t.Errorf("shown: %s", a.body)
		}
	}
	if strings.Contains(s.logs.String(), "hush") {
		t.Error("logged")
	}
	// What a reconciler says of a backup is kept and shown without the token.
	running, err := s.Store.RunningOperations(t.Context())
	if err != nil || len(running) != 1 {
		t.Fatalf("got %+v, %v, want length 1", running, err)
	}
	record := model.BackupRecord{Share: "bank-1", Target: "s3://key:hush@bucket/p?sig=hush"}
	op := running[0]
	op.Status, op.Result = model.OperationSucceeded, json.RawMessage(jsonText(model.MessageResult{Message: "done", Backup: &record}))
	n, err := s.Store.NetworkNamed(t.Context(), "bank")
	if err != nil {
		t.Fatal(err)
	}
	n.Status.LastBackup = &record
	if err := errors.Join(s.Store.PutStatus(t.Context(), n.ID, n.Status), s.Store.UpdateOperation(t.Context(), op)); err != nil {
		t.Fatal(err)
	}
	n, err = s.Store.NetworkNamed(t.Context(), "bank")
	if err != nil || n.Status.LastBackup.Target != "s3://redacted@bucket/p?redacted" {
		t.Errorf("got %+v, %v, want a redacted address", n.Status.LastBackup, err)
	}
	if a := s.want(t, 200, "GET", out[1].link(t, "Location"), ""); strings.Contains(a.body, "hush") || !strings.Contains(a.body, "bank-1") {
		t.Errorf("got %v, want no %q in it and %q in it", a.body, "hush", "bank-1")
	}
}

// TestAHundredNetworks holds the API's time for a server's full house.
func TestAHundredNetworks(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	for i := range 100 {
		s.want(t, http.StatusCreated, "PUT", fmt.Sprintf("%s/net-%03d%s", base, i, azure), createBody())
	}
	s.finish(t)
	a := s.want(t, 200, "GET", base+azure, "")
	if len(a.field(t, "value").([]any)) != 100 || a.field(t, "nextLink") != nil || len(a.body) > 250_000 {
		t.Errorf("%d bytes", len(a.body))
	}
}
