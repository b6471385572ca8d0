package telemetry

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"synod/internal/managed/model"
)

// Collector is a prometheus.Collector whose metrics are not known before it runs.
type Collector func(to chan<- prometheus.Metric)

// Describe implements prometheus.Collector.
func (Collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c Collector) Collect(to chan<- prometheus.Metric) { c(to) }

// Labels returns the labels that tell a network from all others. Nil stands for the label network,
// with its name.
type Labels func(model.NetworkID) prometheus.Labels

// describe describes a metric of a network. more are the names and values of further labels, in turn.
func (l Labels) describe(id model.NetworkID, name, help string, more ...string) *prometheus.Desc {
	labels := prometheus.Labels{"network": id.Name}
	if l != nil {
		labels = l(id)
	}
	for pair := range slices.Chunk(more, 2) {
		labels[pair[0]] = pair[1]
	}
	return prometheus.NewDesc(name, help, nil, labels)
}

// metric returns a metric with a fixed value. A registry reports an invalid one as an error.
func metric(d *prometheus.Desc, kind prometheus.ValueType, value float64) prometheus.Metric {
	m, err := prometheus.NewConstMetric(d, kind, value)
	if err != nil {
		return prometheus.NewInvalidMetric(d, err)
	}
	return m
}

// CollectNetwork sends the metrics of a network's status. info has the names and values of the labels
// that synod_network_info has beside release.
func CollectNetwork(to chan<- prometheus.Metric, labels Labels, n model.Network, now time.Time, info ...string) {
	gauge := func(name, help string, value float64, more ...string) {
		to <- metric(labels.describe(n.ID, name, help, more...), prometheus.GaugeValue, value)
	}
	gauge("synod_network_info", "A network and its state.", 1, append([]string{"release", n.Status.Release}, info...)...)
	gauge("synod_network_nodes_wanted", "Nodes that the network should have.", float64(n.NodeCount()+n.Desired.Readers))
	health := map[string]float64{}
	var expiry time.Time
	for _, node := range n.Status.Nodes {
		if node.Role == model.RoleRetired {
			continue
		}
		health[node.Health]++
		if at := node.CertificateNotAfter; !at.IsZero() && (expiry.IsZero() || at.Before(expiry)) {
			expiry = at
		}
	}
	for _, h := range []string{model.HealthOk, model.HealthReplacement, model.HealthUnknown} {
		gauge("synod_network_nodes", "Nodes by health.", health[h], "health", h)
	}
	for _, c := range n.Status.Conditions {
		gauge("synod_network_condition", "1 if the condition holds, 0 if not, -1 if unknown.",
			float64(slices.Index([]string{"False", "True"}, c.Status)), "type", c.Type)
		gauge("synod_network_condition_severity", "How severe a condition is: 0 ok, 1 information, 2 warning, 3 error.",
			float64(slices.Index(model.Severities, c.Severity)), "type", c.Type)
	}
	var forKeepers float64
	_, isHindered := n.RecoveryObstacle()
	if n.Status.Waiting.ForKeepers() && !isHindered {
		forKeepers = 1
	}
	gauge("synod_network_waiting_for_keepers", "1 while the network is down, and members' keepers are bringing it back.", forKeepers)
	if !expiry.IsZero() {
		gauge("synod_network_certificate_seconds", "Time until the first node certificate expires.", expiry.Sub(now).Seconds())
	}
	if b := n.Status.LastBackup; b != nil && b.Restorable() && !model.Postdated(b.At, now) {
		gauge("synod_network_backup_age_seconds", "Time since the last restorable backup.", now.Sub(b.At).Seconds())
	}
}

// Collect sends the exporter's metrics since its start. A nil Exporter has none.
func (e *Exporter) Collect(to chan<- prometheus.Metric) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for network, p := range e.networks {
		send := func(name, help string, kind prometheus.ValueType, value uint64) {
			to <- metric(prometheus.NewDesc(name, help, nil, prometheus.Labels{"network": network}), kind, float64(value))
		}
		var failing uint64
		if p.failing != "" {
			failing = 1
		}
		send("synod_log_export_lines_total", "Log lines that the receiver accepted.", prometheus.CounterValue, p.exported)
		send("synod_log_export_dropped_lines_total", "Log lines that the receiver rejected. They are not sent again.", prometheus.CounterValue, p.dropped)
		send("synod_log_export_failing", "1 if the last export of a network's log lines failed.", prometheus.GaugeValue, failing)
	}
}
