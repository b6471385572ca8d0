package resources

import (
	"cmp"
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
	"synod/operator/api/v1alpha1"
)

// metricsTimeout bounds the time for one response. The cache responds at once, unless it has not started.
const metricsTimeout = 9 * time.Second

var metricOperations = prometheus.NewDesc("synod_operations", "Operations that are running or have recently ended, by kind and state.", []string{"kind", "state"}, nil)

// MetricLabels are the labels of a network's metrics. Networks of two namespaces can have the same name.
func MetricLabels(id model.NetworkID) prometheus.Labels {
	key := keyOf(id)
	return prometheus.Labels{"namespace": key.Namespace, "network": key.Name}
}

// Metrics returns the metrics of all networks, and with nodes also those of their nodes. They are the management
// API's, so that the same alerts fit. They are empty until the channel working is closed: only the operator that
// works reports them.
func (s *Store) Metrics(working <-chan struct{}, nodes bool) prometheus.Collector {
	scraper := telemetry.NewScraper(MetricLabels)
	return telemetry.Collector(func(to chan<- prometheus.Metric) {
		select {
		case <-working:
		default:
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), metricsTimeout)
		defer cancel()
		networks, err := s.Networks(ctx, model.Filter{})
		if err == nil {
			err = s.collectOperations(ctx, to)
		}
		if err != nil {
			to <- prometheus.NewInvalidMetric(metricOperations, err)
			return
		}
		// This process observes the networks, so it has each status from memory, also between two writes.
		freshness := model.Freshness{MaxAge: model.StatusMaxAge}
		for _, n := range networks {
			n.Status = freshness.Apply(n.Status, s.now())
			telemetry.CollectNetwork(to, MetricLabels, n, s.now(), "state", summary(n.Status))
		}
		if nodes {
			scraper.Collect(ctx, to, networks)
		}
	})
}

func (s *Store) collectOperations(ctx context.Context, to chan<- prometheus.Metric) error {
	var all v1alpha1.OperationList
	if err := s.client.List(ctx, &all); err != nil {
		return err
	}
	count := map[[2]string]int{}
	for i := range all.Items {
		o := &all.Items[i]
		count[[2]string{o.Spec.Kind, cmp.Or(o.Status.State, statePending)}]++
	}
	for labels, n := range count {
		to <- prometheus.MustNewConstMetric(metricOperations, prometheus.GaugeValue, float64(n), labels[0], labels[1])
	}
	return nil
}
