package telemetry

import (
	"context"

	"synod/client"
	"synod/internal/node/series"
)

// LatencyBuckets is the number of values in Counts.Latency.
const LatencyBuckets = len(series.LatencyBounds) + 1

// Counts are the measurements of a node since its start. Nodes of early releases lack Requests and
// Process.
type Counts struct {
	CommittedSeqno uint64         `json:"committed_seqno"`
	AppChecksum    uint32         `json:"app_checksum"` // identifies the JavaScript application; 0 without one
	Signatures     uint64         `json:"signatures"`
	StateBytes     float64        `json:"state_bytes"`
	Requests       *RequestCounts `json:"requests"`
	Process        *struct {
		CPUSeconds  float64 `json:"cpu_seconds"`
		MemoryBytes float64 `json:"memory_bytes"`
		LedgerBytes float64 `json:"ledger_bytes"`
		DiskFree    float64 `json:"disk_free_bytes"`
		DiskSize    float64 `json:"disk_size_bytes"`
	} `json:"process"`
}

// RequestCounts are the numbers of a node's responses, by result and by duration.
type RequestCounts struct {
	Succeeded float64                 `json:"succeeded"`
	Rejected  float64                 `json:"rejected"`
	Refused   float64                 `json:"refused"`
	Failed    float64                 `json:"failed"`
	Latency   [LatencyBuckets]float64 `json:"latency"`
}

// Dial returns a client for reading a node's metrics again and again.
func Dial(address, serviceCertificate string) (*client.Client, error) {
	return client.Dial("https://"+address, client.WithoutProxy(), client.WithServiceCertificate([]byte(serviceCertificate)),
		client.WithExpiredCertificates(), client.WithTimeout(scrapeTimeout), client.WithRetries(0))
}

// Count reads the counts of a node.
func Count(ctx context.Context, c *client.Client) (Counts, error) {
	var response struct {
		Synod Counts `json:"synod"`
	}
	_, err := c.Get(ctx, "/node/metrics", &response)
	return response.Synod, err
}
