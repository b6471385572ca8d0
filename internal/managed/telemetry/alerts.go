package telemetry

import (
	"fmt"
	"time"

	"synod/internal/managed/model"
	"synod/internal/node/nodewire/headroom"
)

// Rule is an alert rule. Alerts has all rules for Prometheus. The managed service also follows the
// rules that have a Condition or a Measure, and notifies people.
type Rule struct {
	Name string
	// Title and Advice are the texts for people. {network} and {node} stand for their names.
	Title, Advice string
	For           time.Duration // how long it must hold before the alert begins

	// Condition is a type of model.Condition. The rule holds while its severity is Warning or Error.
	Condition string
	// Measure is a measurement of the network, and Above its limit.
	Measure Measure
	Above   float64

	// Severity is model.SeverityWarning or model.SeverityError; "" for that of the condition.
	Severity string
	// Expr is the rule in Prometheus's language; {limit} stands for Above. It is "" if it follows from
	// Condition.
	Expr string
}

// Measure names a measurement that a rule can limit.
type Measure string

// The measurements of rules. They are means of the last minute.
const (
	MeasureErrors  Measure = "errors"  // share of requests that the service refused or failed to serve
	MeasureLatency Measure = "latency" // milliseconds below which 99 % of the responses were
	MeasureDisk    Measure = "disk"    // share of the disk in use
)

// stateShare is the share of its limit that the state takes, in Prometheus's language.
const stateShare = "synod_node_state_bytes / (synod_node_state_limit > 0)"

// conditionOr returns an expression that holds for a network with a condition, or with a node for which ofNodes holds.
// Networks without a managed service have no conditions.
func conditionOr(condition, ofNodes string) string {
	return fmt.Sprintf("synod_network_condition_severity{type=%q} > 1 or on (namespace, network) max by (namespace, network) (%s)", condition, ofNodes)
}

// soon returns an expression that holds if a node's metric will meet a comparison within headroom.Days.
func soon(metric, comparison string) string {
	return fmt.Sprintf("(predict_linear(%[1]s[%.0[2]fh], %[3]d * 86400) %[4]s and %[1]s offset %.0[5]fh)",
		metric, headroom.Window.Hours(), headroom.Days, comparison, headroom.SpanMin.Hours())
}

// Rules are the alert rules, the most urgent first. Each needs a real fault in TestRealFaultsFireEachAlert
// (e2e/managed).
var Rules = []Rule{
	{
		Name: "SynodNetworkUnavailable", Condition: model.ConditionAvailable, For: time.Minute,
		Title:  "{network} is not available to clients",
		Advice: "For the cause, run: synod network health {network}. If a majority of the nodes is lost for good, run: synod network recover {network}",
		// While keepers work on an outage, the alert does not begin before model.KeepersTime.
		Expr: `synod_network_condition_severity{type="Available"} > 1 unless on (namespace, network) (synod_network_waiting_for_keepers == 1 ` +
			`unless on (namespace, network) (ALERTS{alertname="SynodNetworkUnavailable", alertstate="firing"} ` +
			`or min_over_time(synod_network_condition_severity{type="Available"}[9m]) > 1))`,
	},
	{
		Name: "SynodHistoryUnproven", Condition: model.ConditionHistoryProven, For: time.Minute,
		Title:  "{network} does not prove that it has kept its history",
		Advice: "Keep all backups, and tell the members. For the cause, run: synod network health {network}",
	},
	{
		Name: "SynodQuorumAtRisk", Condition: model.ConditionQuorumAtRisk, For: 2 * time.Minute,
		Title:  "{network} cannot survive the loss of one more node, machine or zone",
		Advice: "The server replaces lost nodes and spreads them over machines. To see why it has not done so, run: synod network health {network}",
	},
	{
		// The server removes such a node within seconds. If the node was trusted, the alert stays until
		// the keys are replaced.
		Name: "SynodForeignNode", Condition: model.ConditionForeignNodes,
		Title:  "A node that this service did not start is in {network}, or knows its keys",
		Advice: "For the next steps, run: synod network show {network}",
	},
	{
		Name: "SynodDisksNotDurable", Condition: model.ConditionDisksDurable,
		Title:  "Nodes of {network} have their ledger only in memory",
		Advice: "Make a backup now: synod backup create {network}. For the next steps, run: synod network health {network}",
	},
	{
		Name: "SynodStoreFull", Condition: model.ConditionStoreFull, For: time.Minute, Severity: model.SeverityError,
		Title:  "{network} is full, and refuses writes that add data",
		Advice: "Delete data, or move to nodes with more memory: see docs/operate/capacity.md. Writes then resume by themselves.",
		Expr: conditionOr(model.ConditionStoreFull, fmt.Sprintf("%[1]s >= %[2]v or (%[1]s >= %[3]v and synod_node_refused_for_state > 0)",
			stateShare, headroom.FullShare, headroom.RefusingShare)),
	},
	{
		Name: "SynodNetworkDegraded", Condition: model.ConditionDegraded, For: 10 * time.Minute,
		Title:  "{network} has had too few healthy nodes for some time",
		Advice: "For the cause, run: synod network health {network}. Without a managed server, run: synod status",
		Expr:   conditionOr(model.ConditionDegraded, "clamp_max(synod_node_stalled_voters, 1) > 0 or clamp_max(synod_node_paused, 1) > 0"),
	},
	{
		Name: "SynodRequestErrors", Measure: MeasureErrors, Above: 0.05, For: 5 * time.Minute, Severity: model.SeverityError,
		Title:  "Too many requests to {network} fail",
		Advice: "Requests were refused, or the application failed. To read the log, run: synod logs {network} --level fail",
		Expr:   `sum by (namespace, network) (rate(synod_node_requests_total{result=~"refused|failed"}[5m])) / sum by (namespace, network) (rate(synod_node_requests_total[5m])) > {limit}`,
	},
	{
		Name: "SynodBatchesRefused", Condition: model.ConditionBatchesRefused, Severity: model.SeverityWarning,
		Title:  "{network} has refused a batch of log lines, which its shipper may have dropped",
		Advice: "For the HTTP status, run: synod network health {network}, or see synod_node_refused_batch_status. The shipper's log has the cause. Correct it, and send the lines again.",
		Expr:   conditionOr(model.ConditionBatchesRefused, "clamp_max(synod_node_refused_batch_status, 1) > 0"),
	},
	{
		Name: "SynodSlowRequests", Measure: MeasureLatency, Above: 1000, For: 10 * time.Minute, Severity: model.SeverityWarning,
		Title:  "{network} responds slowly",
		Advice: "Possible causes are slow disks, too little CPU time, and an application that computes for long. To see the resources, run: synod network metrics {network}",
		Expr:   `1000 * histogram_quantile(0.99, sum by (namespace, network, le) (rate(synod_node_request_seconds_bucket[5m]))) > {limit}`,
	},
	{
		Name: "SynodMemoryNearlyFull", Condition: model.ConditionMemoryLow, For: 10 * time.Minute, Severity: model.SeverityWarning,
		Title:  "The memory of {network} is nearly full, or soon will be",
		Advice: "For the days that are left, run: synod network health {network}. Delete data, or move to nodes with more memory: see docs/operate/capacity.md",
		Expr: conditionOr(model.ConditionMemoryLow, fmt.Sprintf("%s > %v or %s",
			stateShare, headroom.StateShare, soon("synod_node_state_bytes", "> (synod_node_state_limit > 0)"))),
	},
	{
		// It also holds while ConditionDiskLow says that the disk will soon be full.
		Name: "SynodDiskNearlyFull", Measure: MeasureDisk, Above: headroom.DiskShare, For: 10 * time.Minute, Severity: model.SeverityWarning,
		Title:  "A disk of {network} is nearly full, or soon will be",
		Advice: "Nodes reject writes when the disk with their ledger is full. Free some space, or add some.",
		Expr: "max by (namespace, network) (1 - synod_node_disk_free_bytes / synod_node_disk_size_bytes > {limit} or " +
			soon("synod_node_disk_free_bytes", "< 0") + ")",
	},
	{
		Name: "SynodWaitingForMembers", Condition: model.ConditionWaitingForMembers, For: time.Hour,
		Title:  "{network} waits for its members",
		Advice: "To see what the members have to do, run: synod network show {network}",
	},
	{
		Name: "SynodRebootNeedsPeople", Condition: model.ConditionSurvivesReboot, For: 10 * time.Minute,
		Title:  "{network} would not come back from a reboot as its founders chose",
		Advice: "Too few keepers are ready, or nodes have not sealed. To see which, run: synod network show {network}",
	},
	{
		Name: "SynodCertificateEndsSoon", Condition: model.ConditionCertsValid, For: time.Hour,
		Title:  "A certificate of {network} was not renewed in time",
		Advice: "The server renews certificates after two thirds of their validity. For the cause, run: synod network health {network}, and search the log of synod server for RenewCertificates",
	},
	{
		Name: "SynodCredentialEndsSoon", Condition: model.ConditionCredentialsEnding, For: 10 * time.Minute,
		Title:  "A shipper or a token issuer of {network} will lose its access",
		Advice: "For the date, and the command that renews it, run: synod network health {network}",
	},
	{
		Name: "SynodBackupOverdue", Condition: model.ConditionBackupRecent, For: 10 * time.Minute,
		Title:  "{network} has no recent backup",
		Advice: "For the cause, run: synod network health {network}. To make a backup, run: synod backup create {network}",
	},
	{
		Name: "SynodDisksKept", Condition: model.ConditionDisksKept, For: 10 * time.Minute,
		Title:  "Kept disks may have data that {network} lacks",
		Advice: "Keep the disks, which may have the only copy of transactions. To see which they are, run: synod network health {network}",
	},
	{
		Name: "SynodStalled", Condition: model.ConditionStalled, For: 10 * time.Minute,
		Title:  "A step of the managed service keeps failing for {network}",
		Advice: "For the step and its error, run: synod network health {network}",
	},
	{
		Name: "SynodJobFailing", Condition: model.ConditionJobsFailing, For: 10 * time.Minute,
		Title:  "A job of the application of {network} keeps failing",
		Advice: "For its name, run: synod network health {network}. The portal has its exception under Application > Requests.",
	},
	{
		Name: "SynodLogExportFailing", Condition: model.ConditionLogsExported, For: 10 * time.Minute,
		Title:  "The logs of {network} are not exported",
		Advice: "For the cause, run: synod network health {network}. The lines stay in the nodes' log files; the last four files of each node are kept.",
	},
	{
		// increase misses the lines that were dropped before the first scrape of the counter.
		Name: "SynodLogLinesDropped", Severity: model.SeverityWarning,
		Expr: `increase(synod_log_export_dropped_lines_total[15m]) > 0 or ` +
			`(synod_log_export_dropped_lines_total > 0 unless last_over_time(synod_log_export_dropped_lines_total[1d] offset 15m))`,
		Title:  "The log receiver rejected lines of {network}; they are not sent again",
		Advice: "The log of synod server has the cause. To read the lines, run: synod logs {network}",
	},
	{
		Name: metricsMissing, Severity: model.SeverityError, Expr: `(` + serverDown + `) or synod_unread_nodes > 0`, For: 2 * time.Minute,
		Title:  "Prometheus lacks metrics of Synod, so other alerts cannot begin",
		Advice: "Check that the server or the operator runs, and see the error on Prometheus's page Targets. If synod_unread_nodes is not 0, scrape each network separately.",
	},
	{
		Name: "SynodNodeDown", Severity: model.SeverityWarning, Expr: `synod_node_up == 0 or up{job="synod-nodes"} == 0`, For: 5 * time.Minute,
		Title:  "Node {node} of {network} does not respond",
		Advice: "To read its log, run: synod logs {network} --node {node}",
	},
	{
		// Members have raised the minimum version of the firmware, or removed the node's code.
		Name: "SynodNodeNotAllowed", Condition: model.ConditionNodesAllowed, For: 10 * time.Minute, Severity: model.SeverityWarning,
		Title:  "{network} runs a node whose code or firmware its join policy no longer allows",
		Advice: "The node's log has the reason: synod logs {network} --level fail. Update the firmware of its host, or replace the node.",
		Expr:   `synod_network_condition_severity{type="NodesAllowed"} > 1 or synod_node_allowed_to_join == 0`,
	},
	{
		Name: "SynodRevocationListMissing", Severity: model.SeverityWarning, Expr: `synod_node_missing_revocation_lists > 0`, For: 24 * time.Hour,
		Title:  "Node {node} of {network} has no current revocation list of AMD",
		Advice: "Nodes on CPUs with a revoked certificate can join. Check that the node reaches a server of type AMD in attestation.snp_endorsements_servers.",
	},
	{
		Name: "SynodTDXFirmwareNeedsAttention", Severity: model.SeverityWarning, Expr: `synod_node_tdx_warnings > 0`, For: 10 * time.Minute,
		Title:  "The firmware of node {node} of {network} is or will be out of date, or its grace period ends",
		Advice: "Without a grace period, no node joins on such a host, and no recovery passes there. The node's log and synod status have the reason. Have the host updated, or pass set_tdx_grace_period.",
	},
	{
		// A sample has the time at which its scrape began, and a scrape can last for 10 seconds.
		Name: "SynodClockWrong", Severity: model.SeverityWarning, For: 10 * time.Minute,
		Expr:   `abs(synod_node_time_seconds - timestamp(synod_node_time_seconds)) > 15 or abs(synod_node_clock_offset_seconds) > 1`,
		Title:  "The clock of node {node} of {network} is wrong",
		Advice: "The node can refuse valid tokens and certificates, and accept expired ones. Run NTP on its machine and on that of Prometheus. For the measured image, name time servers in the launch document.",
	},
	{
		Name: "SynodClockNotSynchronized", Severity: model.SeverityWarning, Expr: `synod_node_clock_synchronized == 0`, For: 30 * time.Minute,
		Title:  "Node {node} of {network} gets no time from its time servers",
		Advice: "Its clock is the host's, and drifts. The machine's log has the reason for each server. Check that it reaches them, at TCP port 4460 and their UDP ports.",
	},
	{
		Name: "SynodLedgerDamaged", Condition: model.ConditionLedgerWhole, Severity: model.SeverityError,
		Title:  "A ledger file of {network} is missing or damaged",
		Advice: "The node's log names the file: synod logs {network} --level fail. Replace it by the copy of another node or a backup.",
		Expr:   `synod_network_condition_severity{type="LedgerWhole"} > 1 or synod_node_ledger_damaged > 0`,
	},
	{
		Name: "SynodElections", Severity: model.SeverityWarning, Expr: `max by (namespace, network) (changes(synod_node_view[10m])) > 5`,
		Title:  "{network} elects a new primary too often",
		Advice: "Possible causes are slow disks and a bad network between the nodes. To read the log, run: synod logs {network} --level fail",
	},
}
