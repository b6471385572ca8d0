package resources

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// metricsTimeout bounds the time for one answer. The cache answers at once, unless it has not started.
const metricsTimeout = 5 * time.Second

// The metrics of networks have the names that the management API uses, so that the same alerts fit.
var (
	metricInfo       = describeMetric("synod_network_info", "A network and its state.", "state", "release")
	metricWanted     = describeMetric("synod_network_nodes_wanted", "Nodes that the network should have.")
	metricNodes      = describeMetric("synod_network_nodes", "Nodes by health.", "health")
	metricSeverity   = describeMetric("synod_network_condition_severity", "Conditions that need attention: 1 information, 2 warning, 3 error.", "type")
	metricBackup     = describeMetric("synod_network_backup_age_seconds", "Time since the last backup.")
	metricOperations = prometheus.NewDesc("synod_operations", "Operations that run, and those of the last time that have ended, by kind and state.", []string{"kind", "state"}, nil)
)

func describeMetric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"namespace", "network"}, labels...), nil)
}

// metrics reports the state of all networks.
type metrics struct {
	store   *Store
	working <-chan struct{}
}

// Metrics returns the metrics of all networks. They are empty until the channel working is closed: only the
// operator that works reports them.
func (s *Store) Metrics(working <-chan struct{}) prometheus.Collector { return metrics{s, working} }

// Describe implements prometheus.Collector.
func (m metrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{metricInfo, metricWanted, metricNodes, metricSeverity, metricBackup, metricOperations} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (m metrics) Collect(to chan<- prometheus.Metric) {
	select {
	case <-m.working:
	default:
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), metricsTimeout)
	defer cancel()
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	networks, err := m.store.Networks(ctx, model.Filter{})
	if err != nil {
		to <- prometheus.NewInvalidMetric(metricInfo, err)
		return
	}
	for _, n := range networks {
		key := keyOf(n.ID)
		of := func(d *prometheus.Desc, value float64, labels ...string) {
			gauge(d, value, append([]string{key.Namespace, key.Name}, labels...)...)
		}
		of(metricInfo, 1, summary(n.Status), n.Status.Release)
		of(metricWanted, float64(n.Desired.NodeCount+n.Desired.Readers))
		health := map[string]int{model.HealthOk: 0, model.HealthReplacement: 0, model.HealthUnknown: 0}
		for _, node := range n.Status.Nodes {
			if node.Role != model.RoleRetired {
				health[node.Health]++
			}
		}
		for name, count := range health {
			of(metricNodes, float64(count), name)
		}
		for _, c := range n.Status.Conditions {
			if level := slices.Index(model.Severities, c.Severity); level > 0 {
				of(metricSeverity, float64(level), c.Type)
			}
		}
		if b := n.Status.LastBackup; b != nil {
			of(metricBackup, m.store.now().Sub(b.At).Seconds())
		}
	}
	var all v1alpha1.OperationList
	if err := m.store.client.List(ctx, &all); err != nil {
		to <- prometheus.NewInvalidMetric(metricOperations, err)
		return
	}
	count := map[[2]string]int{}
	for i := range all.Items {
		o := &all.Items[i]
		state := o.Status.State
		if state == "" {
			state = statePending
		}
		count[[2]string{o.Spec.Kind, state}]++
	}
	for labels, n := range count {
		gauge(metricOperations, float64(n), labels[0], labels[1])
	}
}
