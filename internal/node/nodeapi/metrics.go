package nodeapi

import (
	"crypto/x509"
	"encoding/json"
	"runtime/metrics"

	"synod/app"
	"synod/internal/consensus"
	"synod/internal/node/frontend"
	"synod/internal/node/nodewire"
	"synod/internal/node/series"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

func (n *API) metricRoutes(a *app.App) {
	// The document leaves the names under "synod" open, as released documents have promised.
	type Metrics struct {
		nodewire.Metrics
		Synod map[string]any `json:"synod"`
	}
	app.Document[app.None, Metrics](get(a, "/metrics", func(*app.Context) (nodewire.Metrics, error) { return n.metrics(), nil }, text{
		summary: "Sessions, queues, connections between nodes, and certificate expiry",
	})).NoTx()
	local(describe(a.Get("/metrics/prometheus", n.prometheus), text{
		summary:     "Metrics of this node, for Prometheus",
		description: "Values of /node/metrics, /node/consensus and /node/js_metrics, in Prometheus's text format.",
	})).Hide()
	get(a, "/memory", memory, text{summary: "Heap memory of this node, in bytes"}).NoTx()
	get(a, "/js_metrics", n.scriptMetrics, text{summary: "Size of the JavaScript application, and limits of the engine"}).ReadOnly()
	get(a, "/jwt_keys/refresh/metrics", n.TokenMetrics, text{
		summary:     "Refreshes of the token issuers' keys by this node",
		description: "`attempts`, `successes`, `failures`. `failing` has the issuers whose last refresh has failed, each with its failures in a row.",
	}).NoTx()
	local(get(a, "/requests", n.requests, text{summary: "Last requests to the application, without private data"}, app.MemberCert)).Hide()
}

func (n *API) metrics() nodewire.Metrics {
	queues := n.Replica.Queues()
	signatures, cost := n.Replica.Signatures()
	scrubbed := n.Scrubber.Scrubbed() // read it first, so that it is never true without the damage that the pass has found
	own := nodewire.SynodMetrics{
		SubmissionQueue: queues.Submissions, SubmissionQueueMax: queues.SubmissionsMax,
		DiskQueue: queues.Disk, DiskQueueMax: queues.DiskMax,
		Uncommitted: n.Replica.Uncommitted(), WaitingForCommit: queues.Waiters, CommittedSeqno: n.Replica.Committed().SeqNo,
		Signatures: signatures, SigningMicroseconds: cost.Microseconds(),
		LedgerFirstSeqno: n.Ledger.Oldest(), LedgerScrubbed: &scrubbed, LedgerDamaged: n.Scrubber.Damaged(),
		FetchedLedgerFiles: n.Backfill.Fetched.Files.Load(), FetchedLedgerBytes: n.Backfill.Fetched.Bytes.Load(),
		ReadReplica: n.ReadReplica, CutOff: n.isCutOff(), Clock: n.clock(), Paused: n.Pauses.List(),
		TDX: n.PolicyWatch.Outlook.Load(), TDXWarnings: n.PolicyWatch.CountTCBWarnings(),
		AllowedToJoin: new(!n.PolicyWatch.Refused.Load()), MissingRevocationLists: n.Platform.MissingRevocationLists(),
		Certificates: n.expiry(), Peers: map[string]nodewire.Peer{}, RefusedPeers: n.Peers.Links.Refused(),
		AppChecksum: n.AppEndpoints.Load() ^ n.AppModules.Load(),
		Requests:    n.Front.Counts(), Process: n.usage.read(n.Config.Ledger.Directory),
	}
	quota := n.Replica.Quota()
	own.StateBytes, own.StateLimit, own.StateLimitNode = consensus.PublicSize(n.Store.Size().State), quota.Limit, quota.Node
	own.MemoryBudget, own.RefusedForState = n.MemoryBudget, n.Replica.RefusedForState()
	own.ClientMemory, own.ClientMemoryMax, own.RefusedForMemory = n.Listeners.Budget.Read()
	own.RequestQueue, own.RefusedForQueue = n.Front.Queue()
	own.RefusedBatches, own.RefusedBatchStatus = n.Front.RefusedBatches()
	for _, s := range n.Peers.Links.Stats() {
		own.Peers[string(s.Peer)] = nodewire.Peer{
			Connected: s.Connected, Accepted: s.Accepted, Queued: s.Queued, QueuedBytes: s.QueuedBytes,
			Dropped: s.Dropped, Calls: s.Calls, Serving: s.Serving,
		}
	}
	return nodewire.Metrics{Sessions: n.sessions(), Synod: own}
}

func (n *API) sessions() nodewire.Sessions {
	out := nodewire.Sessions{Interfaces: map[string]nodewire.InterfaceSessions{}}
	out.Active, out.Peak = n.Listeners.Sessions.Read()
	for name, l := range n.Listeners.Clients {
		m := l.Metrics()
		out.Interfaces[name] = nodewire.InterfaceSessions{
			Active: m.Active, Peak: m.Peak, SoftCap: m.SoftCap, HardCap: m.HardCap,
			Errors: map[string]int64{
				"parsing": m.Errors.Parsing, "request_payload_too_large": m.Errors.RequestPayloadTooLarge,
				"request_header_too_large": m.Errors.RequestHeaderTooLarge,
			},
		}
	}
	return out
}

func (n *API) expiry() nodewire.Expiry {
	out := nodewire.Expiry{ServiceNotAfter: n.Service.Certificate().NotAfter.UTC()}
	if c := n.ID.Endorsed.Load(); c != nil {
		if leaf, err := x509.ParseCertificate(c.TLS.Certificate[0]); err == nil {
			out.NodeNotAfter = leaf.NotAfter.UTC()
		}
	}
	return out
}

// prometheus responds in Prometheus's text format. It reads the JSON of three endpoints that
// everybody may call, as the managed service does. So it cannot show more than they do.
func (n *API) prometheus(c *app.Context) error {
	script, err := n.scriptMetrics(c)
	if err != nil {
		return err
	}
	encoded, err := json.Marshal(series.Answers{Metrics: n.metrics(), Consensus: n.consensus(), JS: script})
	if err != nil {
		return err
	}
	var responses series.Answers
	if err := json.Unmarshal(encoded, &responses); err != nil {
		return err
	}
	c.Bytes(series.ContentType, series.Text(responses.Samples()))
	return nil
}

func memory(*app.Context) (nodewire.Memory, error) {
	// Not runtime.ReadMemStats, which stops the world: anybody may ask.
	m := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/total:bytes"}}
	metrics.Read(m)
	live, total := m[0].Value.Uint64(), m[1].Value.Uint64()
	return nodewire.Memory{CurrentAllocatedHeapSize: live, MaxTotalHeapSize: total, PeakAllocatedHeapSize: total}, nil
}

// ScriptMetrics gives js.Metrics the name of its schema.
type ScriptMetrics js.Metrics

func (n *API) scriptMetrics(c *app.Context) (ScriptMetrics, error) {
	m, err := n.Engine.Metrics(c.Tx())
	return ScriptMetrics(m), err
}

// recentRequests is the response to GET /node/requests. It is not in nodewire, which must not import frontend.
type recentRequests struct {
	LogExceptionDetails bool               `json:"log_exception_details"`
	Requests            []frontend.Request `json:"requests"`
}

// requests lists the last requests to the application. Messages of exceptions disappear as soon as
// members no longer allow them.
func (n *API) requests(c *app.Context) (*recentRequests, error) {
	options, _, err := tables.GetJSON[tables.JSRuntimeOptions](c.Tx(), tables.JSRuntime, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	return &recentRequests{LogExceptionDetails: options.LogExceptionDetails, Requests: n.Front.Recent(options.LogExceptionDetails)}, nil
}
