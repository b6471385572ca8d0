package backupjob

import (
	"io"
	"net/http"
	"testing"

	"synod"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

func TestBackupLearnsOfTheLastRecoveryOnlyWithAHorizon(t *testing.T) {
	t.Parallel()
	address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"current_service_create_txid":"6.135"}`)
	})
	n := model.Network{ID: testID, Status: model.Status{
		ServiceCertificate: service, ServiceStatus: string(tables.ServiceOpen),
		Nodes: []model.NodeStatus{{Role: model.RolePrimary, Address: address}},
	}}
	r := New(Options{Operator: loadOperator(t, member.Options{Dir: t.TempDir()})})
	for horizon, want := range map[synod.SeqNo]synod.SeqNo{0: 0, 15: 135} {
		var about backup.About
		r.setRetention(t.Context(), n, &about, nodewire.Retention{Horizon: horizon})
		if about.Origin != want {
			t.Errorf("horizon %d: got %d, want %d", horizon, about.Origin, want)
		}
	}
}

func TestBackupKnowsTheLastRecoveryWithoutAPrimary(t *testing.T) {
	t.Parallel()
	address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	r := New(Options{Operator: loadOperator(t, member.Options{Dir: t.TempDir()})})
	for name, nodes := range map[string][]model.NodeStatus{"no primary": nil, "one that fails": {{Role: model.RolePrimary, Address: address}}} {
		n := model.Network{ID: testID, Status: model.Status{
			ServiceCertificate: service, ServiceStatus: string(tables.ServiceOpen), Nodes: nodes,
			Retention: &model.Retention{Horizon: 15, Origin: 135},
		}}
		var about backup.About
		r.setRetention(t.Context(), n, &about, retentionOf(n))
		if about.Origin != 135 {
			t.Errorf("%s: got %d, want 135", name, about.Origin)
		}
	}
}
