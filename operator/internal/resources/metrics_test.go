package resources

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"k8s.io/apimachinery/pkg/api/meta"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// Only the operator that works reports the networks.
func TestOnlyTheLeaderReportsNetworks(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	o.create(n)
	o.await("the network is ready", func() bool {
		o.get(n, "bank")
		return meta.IsStatusConditionTrue(n.Status.Conditions, "Ready")
	})
	var now model.Network
	o.await("the end of its creation", func() bool { // the store reads from a cache
		var err error
		now, err = o.Network(t.Context(), o.id("bank"))
		return err == nil && summary(now.Status) == "Active"
	})
	now.Status.LastBackup = &model.BackupRecord{Share: "one", At: time.Now().Add(-time.Hour)}
	now.Status.Nodes = []model.NodeStatus{{Ordinal: 0, Health: model.HealthOk, Role: model.RolePrimary, Address: "127.0.0.1:1"}}
	now.Status.ServiceCertificate = "invalid" // so the node counts as down, without a connection
	now.Status.Conditions = append(now.Status.Conditions, model.Condition{Type: model.ConditionDegraded, Status: "True", Reason: "Few", Since: time.Now()})
	if err := o.PutStatus(t.Context(), now.ID, now.Status); err != nil {
		t.Fatal(err)
	}
	working, registry := make(chan struct{}), prometheus.NewPedanticRegistry()
	registry.MustRegister(o.Metrics(working, true))
	if found, err := registry.Gather(); err != nil || len(found) != 0 {
		t.Errorf("an operator that waits reports %v (%v)", found, err)
	}
	close(working)
	found, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]float64{}
	for _, family := range found {
		for _, m := range family.GetMetric() {
			values[family.GetName()+" "+labels(m)] = m.GetGauge().GetValue()
		}
	}
	of := "namespace=" + o.namespace + " network=bank"
	for name, want := range map[string]float64{
		"synod_network_info " + of + " release= state=Active":            1,
		"synod_node_up " + of + " node=0":                                0,
		"synod_network_nodes_wanted " + of:                               3,
		"synod_network_nodes health=Ok " + of:                            1,
		"synod_network_condition_severity " + of + " type=Degraded":      2,
		"synod_operations kind=" + model.KindCreate + " state=Succeeded": 1,
	} {
		if got, ok := values[name]; !ok || got != want {
			t.Errorf("%s is %v, want %v: %v", name, got, want, values)
		}
	}
	if age := values["synod_network_backup_age_seconds "+of]; age < 3600 || age > 3700 {
		t.Errorf("the backup is %v s old", age)
	}
}

func labels(m *dto.Metric) string {
	var all []string
	for _, l := range m.GetLabel() {
		all = append(all, l.GetName()+"="+l.GetValue())
	}
	return strings.Join(all, " ")
}
