package azure

import (
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// counts has the number of responses since the start of the server, by status and duration.
type counts struct {
	responses *prometheus.CounterVec
	seconds   prometheus.Histogram
}

func newCounts() counts {
	return counts{
		responses: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "synod_server_requests_total", Help: "Responses of the management API, by status."}, []string{"code"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "synod_server_request_seconds", Help: "Time to respond.", Buckets: []float64{0.001, 0.005, 0.02, 0.1, 0.2, 1},
		}),
	}
}

func (n counts) add(c *call, took time.Duration) {
	n.responses.WithLabelValues(strconv.Itoa(c.status)).Inc()
	n.seconds.Observe(took.Seconds())
}

// metrics responds to GET /metrics. The response has all that the alert rules need, so that Prometheus needs no
// list of networks.
func (s *Server) metrics(c *call) error {
	nodes := c.query.Get("nodes")
	if nodes != "" && nodes != "true" && nodes != "false" {
		return errorf(http.StatusBadRequest, CodeInvalidParameter, "nodes", "Invalid value %.20q for nodes. Use true or false.", nodes)
	}
	all, err := s.Store.Networks(c.r.Context(), model.Filter{})
	if err != nil {
		return err
	}
	return s.expose(c, func(to chan<- prometheus.Metric) {
		s.counts.responses.Collect(to)
		s.counts.seconds.Collect(to)
		for _, n := range all {
			telemetry.CollectNetwork(to, s.MetricLabels, n, s.Now(), "state", n.Status.ProvisioningState, "running", n.Status.RunningState)
		}
		s.Exporter.Collect(to)
		if s.Scraper != nil && nodes != "false" {
			s.Scraper.Collect(c.r.Context(), to, all)
		}
	})
}

// measure responds with the metrics of one network's nodes.
func (s *Server) measure(c *call) error {
	n, err := s.network(c)
	if err != nil {
		return err
	}
	return s.expose(c, func(to chan<- prometheus.Metric) {
		if s.Scraper != nil {
			s.Scraper.Collect(c.r.Context(), to, []model.Network{n})
		}
	})
}

// expose responds in a format of Prometheus. It logs an invalid metric and leaves it out, so that one
// network cannot silence the alerts of the others.
func (s *Server) expose(c *call, collect telemetry.Collector) error {
	registry := prometheus.NewRegistry()
	if err := registry.Register(collect); err != nil {
		return err
	}
	c.status = http.StatusOK
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		ErrorHandling: promhttp.ContinueOnError, ErrorLog: slog.NewLogLogger(s.Log.Handler(), slog.LevelWarn),
	}).ServeHTTP(c.w, c.r)
	return nil
}

type health struct {
	Status string `json:"status"`
}

// health responds with 200 if the server can read its store.
func (s *Server) health(c *call) (*health, error) {
	if _, err := s.Store.RunningOperations(c.r.Context()); err != nil {
		return nil, err
	}
	return &health{Status: "ok"}, nil
}
