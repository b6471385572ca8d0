package series

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// LatencyBounds are the upper limits of the first buckets in which a node counts its responses. The
// last bucket has no limit.
var LatencyBounds = [...]time.Duration{
	250 * time.Microsecond, 500 * time.Microsecond, time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond,
	10 * time.Millisecond, 25 * time.Millisecond, 100 * time.Millisecond, 400 * time.Millisecond, 2 * time.Second,
}

// Answers has the responses of a node, as encoding/json decodes them. Each may be nil.
type Answers struct {
	Metrics   any `json:"metrics"`    // GET /node/metrics
	Consensus any `json:"consensus"`  // GET /node/consensus
	JS        any `json:"js_metrics"` // GET /node/js_metrics
}

// Sample is one value of a metric.
type Sample struct {
	Name, Help string
	Labels     []Label
	Value      float64 // of a histogram: the sum
	// Buckets is nil except in a histogram. It counts the values up to each of LatencyBounds, and
	// then all values.
	Buckets []uint64
}

// Label is a label of a sample.
type Label struct{ Name, Value string }

// IsCounter reports whether the metric is a counter.
func (s Sample) IsCounter() bool { return strings.HasSuffix(s.Name, "_total") }

// Up returns the sample that tells whether a node responds.
func Up(responses bool) Sample {
	value, _ := number(responses)
	return Sample{Name: "synod_node_up", Help: "1 if the node responds.", Value: value}
}

// figures are the metrics that are a value of a response. path leads to it. A part {label} of a
// path stands for each key of an object, or for the listed keys: {label:a,b}.
var figures = []struct{ name, path, help string }{
	{"synod_node_sessions", "sessions.active", "Open sessions of clients."},
	{"synod_node_sessions_peak", "sessions.peak", "Most sessions that were open at a time."},
	{"synod_node_session_errors_total", "sessions.interfaces.{interface}.errors.{kind}", "Requests that were malformed or too large."},
	{"synod_node_requests_total", "synod.requests.{result:succeeded,rejected,refused,failed}", "Responses to clients of the application."},
	{"synod_node_client_memory", "synod.client_memory", "Bytes in use for requests and responses."},
	{"synod_node_client_memory_max", "synod.client_memory_max", "Limit of the bytes for requests and responses."},
	{"synod_node_refused_for_memory", "synod.refused_for_memory", "Requests that were refused at the limit of memory, since the start."},
	{"synod_node_memory_budget", "synod.memory_budget", "Bytes of memory that the node may use."},
	{"synod_node_state_bytes", "synod.state_bytes", "Memory of the keys and values in the store."},
	{"synod_node_state_limit", "synod.state_limit", "Size of the state, in bytes, beyond which writes that add data are refused. The smallest voter sets it."},
	{"synod_node_refused_for_state", "synod.refused_for_state", "Writes that were refused because the store was full, since the start."},
	{"synod_node_request_queue", "synod.request_queue", "Requests that wait for others before their handler runs."},
	{"synod_node_refused_for_queue", "synod.refused_for_queue", "Requests that were refused because too many waited, or after too long a wait, since the start."},
	{"synod_node_refused_batches_total", "synod.refused_batches", "Batches of log lines that were refused with a status after which shippers drop them."},
	{"synod_node_refused_batch_status", "synod.refused_batch_status", "HTTP status of the last refused batch, for 15 minutes; otherwise 0."},
	{"synod_node_submission_queue", "synod.submission_queue", "Transactions that wait for a sequence number."},
	{"synod_node_submission_queue_max", "synod.submission_queue_max", "Limit of the transactions that wait for a sequence number."},
	{"synod_node_disk_queue", "synod.disk_queue", "Appends and renames that wait for the disk."},
	{"synod_node_disk_queue_max", "synod.disk_queue_max", "Limit of the appends and renames that wait for the disk."},
	{"synod_node_uncommitted", "synod.uncommitted", "Entries that are not committed yet."},
	{"synod_node_waiting_for_commit", "synod.waiting_for_commit", "Requests that wait for a commit."},
	{"synod_node_committed_seqno", "synod.committed_seqno", "Sequence number of the last committed transaction."},
	{"synod_node_signatures_total", "synod.signatures", "Signatures that the node has written."},
	{"synod_node_ledger_first_seqno", "synod.ledger_first_seqno", "Transaction from which on the node's ledger has no gap."},
	{"synod_node_ledger_damaged", "synod.ledger_damaged", "1 if a ledger file is missing or damaged."},
	{"synod_node_ledger_scrubbed", "synod.ledger_scrubbed", "1 once the node has checked all its ledger files for damage."},
	{"synod_node_fetched_ledger_files", "synod.fetched_ledger_files", "Earlier ledger files that came from other nodes, since the start."},
	{"synod_node_fetched_ledger_bytes", "synod.fetched_ledger_bytes", "Size of the earlier ledger files that came from other nodes."},
	{"synod_node_reader", "synod.reader", "1 if the node is a read replica, which never votes."},
	{"synod_node_cut_off", "synod.cut_off", "1 if the node is a read replica that hears from no primary."},
	{"synod_node_allowed_to_join", "synod.allowed_to_join", "1 if the join policy still allows the node's code and firmware."},
	{"synod_node_missing_revocation_lists", "synod.missing_revocation_lists", "Types of CPUs without a current revocation list."},
	{"synod_node_tdx_warnings", "synod.tdx_warnings", "Warnings about the firmware on Intel TDX: it is or will be out of date, or a grace period ends."},
	{"synod_node_certificate_expiry_timestamp_seconds", "synod.certificates.node_not_after", "When the node's certificate expires."},
	{"synod_node_service_certificate_expiry_timestamp_seconds", "synod.certificates.service_not_after", "When the service certificate expires."},
	{"synod_node_time_seconds", "synod.clock.time_seconds", "The node's clock, in whole seconds since 1970."},
	{"synod_node_clock_offset_seconds", "synod.clock.offset_seconds", "How far the measured image's clock was ahead of its time servers, before the last correction."},
	{"synod_node_clock_synchronized", "synod.clock.synchronized", "1 if a majority of the measured image's time servers agreed at the last attempt."},
	{"synod_node_peer_connected", "synod.peers.{peer}.connected", "1 if the connection to another node is open."},
	{"synod_node_peer_dropped_messages_total", "synod.peers.{peer}.dropped", "Messages to another node that were discarded."},
	{"synod_node_refused_peers_total", "synod.refused_peers", "Refused connections at the port for other nodes."},
	{"synod_node_app_checksum", "synod.app_checksum", "Checksum of the JavaScript application; 0 without one."},
	{"synod_node_cpu_seconds_total", "synod.process.cpu_seconds", "CPU time of the node."},
	{"synod_node_memory_bytes", "synod.process.memory_bytes", "Resident memory of the node."},
	{"synod_node_live_heap_bytes", "synod.process.live_heap_bytes", "Heap in use after the last garbage collection."},
	{"synod_node_goroutines", "synod.process.goroutines", "Goroutines of the node."},
	{"synod_node_ledger_bytes", "synod.process.ledger_bytes", "Size of the node's ledger files."},
	{"synod_node_disk_free_bytes", "synod.process.disk_free_bytes", "Free space of the disk with the ledger."},
	{"synod_node_disk_size_bytes", "synod.process.disk_size_bytes", "Size of the disk with the ledger."},
	{"synod_node_view", "consensus.current_view", "The node's view. An election raises it."},
	{"synod_js_bytecode_size", "js.bytecode_size", "Size of the application's bytecode, in bytes."},
	{"synod_js_max_cached_interpreters", "js.max_cached_interpreters", "Limit of the interpreters that are kept for reuse."},
	{"synod_js_max_execution_time", "js.max_execution_time", "Limit of a script's time, in milliseconds."},
	{"synod_js_max_heap_size", "js.max_heap_size", "Limit of a script's heap, in bytes."},
	{"synod_js_max_stack_size", "js.max_stack_size", "Limit of a script's stack, in bytes."},
}

// Samples returns the metrics of a node that has responded. The samples of a metric follow each other.
func (a Answers) Samples() []Sample {
	own, consensus := object(object(a.Metrics)["synod"]), object(object(a.Consensus)["details"])
	all := map[string]any{"sessions": object(a.Metrics)["sessions"], "synod": own, "consensus": consensus, "js": a.JS}
	out := []Sample{Up(true)}
	for _, f := range figures {
		out = find(out, Sample{Name: f.name, Help: f.help}, all, f.path)
	}
	if microseconds, ok := own["signing_us"].(float64); ok {
		out = append(out, Sample{Name: "synod_node_signing_seconds_total", Help: "Time spent on signing.", Value: microseconds / 1e6})
	}
	if id, ok := own["state_limit_node"].(string); ok {
		out = append(out, Sample{Name: "synod_node_state_limit_node", Help: "1 for the voter whose memory sets the limit of the state.", Labels: []Label{{"voter", id}}, Value: 1})
	}
	if consensus != nil {
		out = find(out, Sample{Name: "synod_node_primary", Help: "1 if the node is the primary."}, consensus["leadership_state"] == "Leader", "")
		out = find(out, Sample{Name: "synod_node_has_primary", Help: "1 if the node knows a primary."}, consensus["primary_id"] != nil, "")
		out = append(out, Sample{Name: "synod_node_stalled_voters", Help: "Voters that store none of the entries that they lack. Only the primary counts them.", Value: stalledVoters(consensus)})
	}
	if paused, ok := own["paused"].([]any); ok {
		out = append(out, Sample{Name: "synod_node_paused", Help: "Parts of the node that wait for disk space, file descriptors or memory.", Value: float64(len(paused))})
	}
	if counts, _ := object(own["requests"])["latency"].([]any); len(counts) == len(LatencyBounds)+1 {
		out = append(out, latency(counts))
	}
	return out
}

// stalledVoters leaves out joining nodes, which store nothing while they load a snapshot.
func stalledVoters(consensus map[string]any) (count float64) {
	configs, _ := consensus["configs"].([]any)
	for id := range object(consensus["stalled_ms"]) {
		if slices.ContainsFunc(configs, func(c any) bool { return object(object(c)["nodes"])[id] != nil }) {
			count++
		}
	}
	return count
}

// find appends s to out, once for each value that path leads to in v.
func find(out []Sample, s Sample, v any, path string) []Sample {
	if path == "" {
		var ok bool
		if s.Value, ok = number(v); ok {
			out = append(out, s)
		}
		return out
	}
	part, rest, _ := strings.Cut(path, ".")
	if !strings.HasPrefix(part, "{") {
		return find(out, s, object(v)[part], rest)
	}
	label, list, listed := strings.Cut(strings.Trim(part, "{}"), ":")
	keys := strings.Split(list, ",")
	if !listed {
		keys = slices.Sorted(maps.Keys(object(v)))
	}
	for _, key := range keys {
		one := s
		one.Labels = append(slices.Clone(s.Labels), Label{label, key})
		out = find(out, one, object(v)[key], rest)
	}
	return out
}

// object returns v if it is a JSON object, and otherwise nil.
func object(v any) map[string]any {
	o, _ := v.(map[string]any)
	return o
}

// number returns a number itself, 1 or 0 for true or false, and seconds since 1970 for a time.
func number(v any) (float64, bool) {
	switch v := v.(type) {
	case float64:
		return v, true
	case bool:
		if v {
			return 1, true
		}
		return 0, true
	case string:
		at, err := time.Parse(time.RFC3339, v)
		return float64(at.Unix()), err == nil
	}
	return 0, false
}

// latency returns the histogram of the responses' durations. Its sum takes each response to be in the
// middle of its bucket: an exact sum would tell everybody how long another user's request took.
func latency(counts []any) Sample {
	s := Sample{Name: "synod_node_request_seconds", Help: "Time to respond to clients of the application. The sum is estimated from the buckets."}
	var total float64
	var from time.Duration
	for i, v := range counts {
		count, _ := v.(float64)
		count = max(count, 0)
		to := LatencyBounds[min(i, len(LatencyBounds)-1)]
		s.Value += count * (from + to).Seconds() / 2
		total, from = total+count, to
		s.Buckets = append(s.Buckets, uint64(total))
	}
	return s
}
