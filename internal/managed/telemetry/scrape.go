package telemetry

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"synod/internal/managed/model"
	"synod/internal/node/series"
)

const (
	// scrapeTimeout bounds one request to a node.
	scrapeTimeout = 2 * time.Second
	// scrapeBudget is the time after which a scrape asks no further nodes, and the time for one node.
	// Prometheus waits for 10 seconds, and then drops the whole response, with the conditions of all networks.
	scrapeBudget = 4 * time.Second
	// scrapingMax is the number of nodes that all scrapes together read at the same time.
	scrapingMax = 256
)

var unreadNodes = prometheus.NewDesc("synod_unread_nodes", "Nodes that this scrape had no time to ask. It has no metrics of them.", nil, nil)

// Scraper reads the metrics of nodes.
type Scraper struct {
	labels Labels
	slots  chan struct{}
}

// NewScraper returns a scraper whose metrics have the labels of their network, and the label node.
func NewScraper(labels Labels) *Scraper {
	return &Scraper{labels: labels, slots: make(chan struct{}, scrapingMax)}
}

// Collect asks the nodes of networks, and sends their metrics. A node that should run and does not
// response has only synod_node_up 0.
func (s *Scraper) Collect(ctx context.Context, to chan<- prometheus.Metric, networks []model.Network) {
	budget, cancel := context.WithTimeout(ctx, scrapeBudget)
	defer cancel()
	var asking sync.WaitGroup
	defer asking.Wait()
	unread := 0.0
	for _, n := range networks {
		if !n.EverServed() || n.Desired.Deleted || n.Status.RunningState == model.RunningPaused {
			continue
		}
		for _, node := range n.Status.Nodes {
			switch {
			case node.Role == model.RoleRetired || node.Address == "":
			case !s.takeSlot(budget):
				unread++
			default:
				// Goroutines: one request to each node, with a timeout. The caller waits.
				asking.Go(func() {
					defer func() { <-s.slots }()
					for _, sample := range ask(ctx, node.Address, n.Status.ServiceCertificate) {
						to <- s.convert(n.ID, node.Ordinal, sample)
					}
				})
			}
		}
	}
	to <- metric(unreadNodes, prometheus.GaugeValue, unread)
}

// takeSlot waits until another node may be read. It returns false if ctx ends first.
func (s *Scraper) takeSlot(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	select {
	case s.slots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// ask reads the JSON responses of a node.
func ask(ctx context.Context, address, serviceCertificate string) []series.Sample {
	ctx, cancel := context.WithTimeout(ctx, scrapeBudget)
	defer cancel()
	down := []series.Sample{series.Up(false)}
	c, err := Dial(address, serviceCertificate)
	if err != nil {
		return down
	}
	defer c.Close()
	var responses series.Answers
	if _, err := c.Get(ctx, "/node/metrics", &responses.Metrics); err != nil {
		return down
	}
	if _, err := c.Get(ctx, "/node/consensus", &responses.Consensus); err != nil {
		return down
	}
	_, _ = c.Get(ctx, "/node/js_metrics", &responses.JS) // a follower may need the primary for this response
	return responses.Samples()
}

func (s *Scraper) convert(id model.NetworkID, ordinal int, sample series.Sample) prometheus.Metric {
	labels := []string{"node", strconv.Itoa(ordinal)}
	for _, l := range sample.Labels {
		labels = append(labels, l.Name, l.Value)
	}
	d := s.labels.describe(id, sample.Name, sample.Help, labels...)
	switch {
	case sample.IsCounter():
		return metric(d, prometheus.CounterValue, sample.Value)
	case sample.Buckets == nil:
		return metric(d, prometheus.GaugeValue, sample.Value)
	}
	buckets := map[float64]uint64{}
	for i, limit := range series.LatencyBounds {
		buckets[limit.Seconds()] = sample.Buckets[i]
	}
	m, err := prometheus.NewConstHistogram(d, sample.Buckets[len(series.LatencyBounds)], sample.Value, buckets)
	if err != nil {
		return prometheus.NewInvalidMetric(d, err)
	}
	return m
}
