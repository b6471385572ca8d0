package azure

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// attachBody has a trust file that a release has written.
func attachBody(t *testing.T, filesURL string) string {
	t.Helper()
	trust := testkit.Must(os.ReadFile(testkit.Repo("internal/cli/testdata/release-0.6.0/consortium/seat/trust.json")))
	return jsonText(model.Attachment{URLs: []string{"https://node.example:8000"}, FilesURL: filesURL, TrustFile: string(trust)})
}

func newAttachingService(t *testing.T) *service {
	t.Helper()
	s := newService(t, func(c *Config) {
		c.BackupPolicy = model.DefaultBackupPolicy()
		c.FindBackup = func(context.Context, string, string) (model.BackupRecord, error) {
			return model.BackupRecord{Share: "bank-1", Network: bankPath, Service: model.ServiceKey(testMember.CertPEM)}, nil
		}
		c.ProveAttachment = func(_ context.Context, a model.Attachment) (client.State, error) {
			if strings.Contains(a.FilesURL, "closed") {
				return client.State{}, errors.New("no files")
			}
			return client.State{ServiceCertificate: testMember.CertPEM}, nil
		}
	})
	s.makeGroup(t)
	return s
}

func TestAttachedNetworkHasOnlyTheseRoutes(t *testing.T) {
	s := newAttachingService(t)
	s.want(t, 200, "POST", bankPath+"/attach"+ownQuery, attachBody(t, "https://node.example:8002"))
	var allowed []string
	for _, r := range routes {
		if !strings.HasPrefix(r.path, networkPath) && !strings.HasPrefix(r.path, ledgerPath) {
			continue
		}
		path := strings.NewReplacer("subscriptions/{subscription}", sub, "{group}", "Contoso", "{name}", "bank", "{ordinal}", "0", "{invitation}", "1").Replace(r.path)
		// A body that is no JSON, and a condition that fails, keep the allowed routes from changing the network.
		a := s.do(t, r.method, path+"?api-version="+OwnVersion, "{", "If-Match", `"other"`)
		isRefused := a.status == 409 && (r.method == "HEAD" || strings.Contains(a.body, "is attached"))
		if !isRefused {
			allowed = append(allowed, strings.TrimSpace(r.method+" "+strings.TrimPrefix(r.path, networkPath)))
		}
	}
	want := []string{
		"GET", "HEAD", "PATCH", "DELETE", "POST /attach", "POST /backup", "GET /operations", "GET /incidents", "GET /metrics", "GET /metrics/history",
		"GET /invitations", "POST /invitations", "DELETE /invitations/{invitation}", "GET /audit",
	}
	if !slices.Equal(allowed, want) {
		t.Errorf("got %q, want %q", allowed, want)
	}
	for _, change := range []string{`"nodeCount":5`, `"runningState":"Paused"`, `"release":"next"`, `"readers":1`} {
		s.want(t, 409, "PATCH", bankPath+ownQuery, `{"properties":{`+change+`}}`).says(t, "is attached")
	}
	s.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"deleteProtection":true,"backupPolicy":{"keep":3}}}`)
	s.want(t, 409, "POST", base+"/copy/restore"+ownQuery, `{"fileShareName":"bank-1"}`).says(t, "is attached")
	if len(testkit.Must(s.Store.RunningOperations(t.Context()))) > 0 {
		t.Error("a request has started an operation")
	}
}

func TestAttachRefuses(t *testing.T) {
	s := newAttachingService(t)
	const attach = bankPath + "/attach" + ownQuery
	body := attachBody(t, "")
	testkit.NoError(t, s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:eve", Role: "owner", Scope: sub}))
	if s.as(t, "eve", "POST", attach, body).status != 403 {
		t.Error("the owner of a subscription may make the server connect to an address")
	}
	s.want(t, 400, "POST", attach, `{"urls":["https://node.example:8000"],"trustFile":"{}"}`).says(t, "no trust file")
	s.want(t, 400, "POST", attach, attachBody(t, "http://node.example:8002")).says(t, "Invalid address")
	s.want(t, 409, "POST", attach, attachBody(t, "https://closed.example:8002")).says(t, "Nothing was attached")
	s.want(t, 404, "GET", bankPath+ownQuery, "")

	s.want(t, 201, "PUT", base+"/managed"+ownQuery, ownBody())
	s.want(t, 409, "POST", base+"/managed/attach"+ownQuery, body).says(t, "already exists")
	s.want(t, 200, "POST", attach, body)
	s.want(t, 409, "POST", base+"/twin/attach"+ownQuery, body).says(t, "already has the service")
	s.want(t, 409, "POST", bankPath+"/backup"+ownQuery, "").says(t, "--files-url")
	s.want(t, 409, "PATCH", bankPath+ownQuery, `{"properties":{"backupPolicy":{"every":"1h"}}}`).says(t, "--files-url")
	again := s.want(t, 200, "POST", attach, attachBody(t, "https://node.example:8002"))
	if again.field(t, "properties.backupPolicy.every") != "24h0m0s" {
		t.Errorf("with files, the network has no daily backup: %s", again.body)
	}
}

// TestPartiesAttachTheirServers in e2e/seats has the file that does accept the loss.
func TestTheOldTrustFileAcceptsNoLoss(t *testing.T) {
	s := newAttachingService(t)
	const attach = bankPath + "/attach" + ownQuery
	s.want(t, 200, "POST", attach, attachBody(t, ""))
	n := testkit.Must(s.Store.Networks(t.Context(), model.Filter{}))[0]
	n.Status.Conditions = []model.Condition{{Type: model.ConditionHistoryProven, Status: "False"}}
	testkit.NoError(t, s.Store.PutStatusUnlessChanged(t.Context(), n))
	s.want(t, 409, "POST", attach, attachBody(t, "")).says(t, "synod trust write")
	if testkit.Must(s.Store.Network(t.Context(), n.ID)).AcceptsLoss() {
		t.Error("the refused request has accepted the loss")
	}
}
