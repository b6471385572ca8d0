package governance

import (
	"encoding/json"
	"slices"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// created reports whether the transaction creates a service, a new or a recovered one.
func (t *transaction) created() bool {
	if t.id.SeqNo == 1 {
		return true
	}
	after, ok := t.serviceAfter()
	if !ok {
		return false
	}
	before := t.service()
	return after.Cert != before.Cert && t.newServiceKey(before.Cert, after.Cert) || t.resumed()
}

// resumed reports whether the transaction resumes the service with its key, from the sealed
// secrets of a node.
func (t *transaction) resumed() bool {
	var report tables.RecoveryReport
	value, ok := t.unitValue(tables.Recovery)
	return ok && json.Unmarshal(value, &report) == nil && report.Resumed && t.id.SeqNo > 1
}

// mayResume reports whether members allow this.
func (t *transaction) mayResume() bool {
	policy, _, err := tables.GetJSON[tables.SealedResumePolicy](t.before, tables.SealedResume, tables.UnitKey())
	return err == nil && policy.Allowed
}

func (t *transaction) serviceAfter() (tables.ServiceInfo, bool) {
	var info tables.ServiceInfo
	value, ok := t.unitValue(tables.Service)
	return info, ok && json.Unmarshal(value, &info) == nil
}

// The tables that the first transaction of a service may write, and those that only a new
// service may write (CCF: src/node/rpc/node_frontend.h, create).
var (
	createTables = []string{
		tables.Service, tables.Nodes, tables.NodeEndorsedCertificates, tables.NodeCodeIDs, tables.VirtualMeasurements,
		tables.VirtualHostData, tables.SNPMeasurements, tables.SNPHostData, tables.SNPUVMEndorsements, tables.SNPTCBVersions,
		tables.TDXMeasurements, tables.TDXHostData, tables.TDXMinimumTCB, tables.AzureCVMMeasurements, tables.AzureCVMHostData,
		tables.Raft, tables.CCFSigningIdentities, tables.Foundings,
	}
	ownTables = []string{ // part of createTables: here, the first node adds rows about its own code
		tables.NodeEndorsedCertificates, tables.NodeCodeIDs, tables.VirtualMeasurements, tables.VirtualHostData,
		tables.SNPMeasurements, tables.SNPHostData, tables.SNPUVMEndorsements, tables.SNPTCBVersions, tables.Foundings,
		tables.TDXMeasurements, tables.TDXHostData, tables.TDXMinimumTCB, tables.AzureCVMMeasurements, tables.AzureCVMHostData,
	}
	genesisTables = []string{
		"public:ccf.internal.values", // of services before 2.0

		tables.MemberCerts, tables.MemberEncryptionKeys, tables.Members, tables.MemberAcks,
		tables.ServiceConfiguration, tables.Constitution,
	}
	// A recovery may remove rows of these. CCF 7 deletes the old nodes instead of retiring them.
	clearedTables  = []string{tables.NodeStarts, tables.Nodes, tables.NodeEndorsedCertificates, tables.CCFSigningIdentities}
	recoveryTables = []string{tables.PreviousServiceIdentity, tables.PreviousServiceRoot, tables.Recovery, tables.NodeStarts}
)

// create checks the transaction that creates a service.
func (t *transaction) create() {
	what, allowed := "created the service", append(slices.Clone(createTables), genesisTables...)
	if t.id.SeqNo > 1 {
		what, allowed = "started a recovery with a new service identity", append(slices.Clone(createTables), recoveryTables...)
	}
	if t.resumes = t.resumed(); t.resumes {
		what = "resumed the service from sealed secrets"
	}
	t.secretFrom = t.id.SeqNo
	t.counted = false // the recovered service may run another binary
	t.event(Event{What: what, Tables: t.tableNames()})
	for _, m := range governed(t.maps) {
		switch {
		case t.id.SeqNo > 1 && t.dropsUnchecked(m):
		case !slices.Contains(allowed, m.Name):
			t.found(Violation, m.Name, "", "table %s was written at %s without a signed request: creating a service does not write it", m.Name, t.id)
		case len(m.Removes) > 0 && !slices.Contains(clearedTables, m.Name), len(m.Writes) > 1 && slices.Contains(ownTables, m.Name):
			t.found(Violation, m.Name, "", "table %s was written at %s without a signed request: a new service adds only the row of its own node", m.Name, t.id)
		}
	}
	info, ok := t.serviceAfter()
	if t.id.SeqNo > 1 {
		t.recovery(info)
	} else {
		if !ok || info.Status != tables.ServiceOpening {
			t.found(Violation, tables.Service, "", "a new service has status %q, want Opening", info.Status)
		}
		t.firstMembers()
	}
	t.firstNode()
}

// dropsUnchecked reports whether the writes to a table are those with which a recovery on hardware drops
// open proposals, suspensions, fetched token keys and accepted statements.
func (t *transaction) dropsUnchecked(m kv.MapWrites) bool {
	switch m.Name {
	case tables.ProposalsInfo:
		return len(m.Removes) == 0 && !slices.ContainsFunc(m.Writes, func(w kv.Write) bool {
			var after tables.ProposalInfo
			before, _, err := tables.GetJSON[tables.ProposalInfo](t.before, m.Name, w.Key)
			return err != nil || before.State != tables.ProposalOpen || json.Unmarshal(w.Value, &after) != nil || after.State != tables.ProposalDropped
		})
	case tables.JWTSigningKeys, tables.JWTSigningCerts:
		return t.refreshedKeys(m.Name)
	}
	return (m.Name == tables.NodeStatements || m.Name == tables.Suspensions) && len(m.Writes) == 0
}

// firstMembers checks the first members of a service. None of them may be active yet.
func (t *transaction) firstMembers() {
	m := t.writes(tables.Members)
	if m == nil {
		return
	}
	for _, w := range m.Writes {
		var info tables.MemberInfo
		if json.Unmarshal(w.Value, &info) != nil || info.Status != tables.MemberAccepted {
			t.found(Violation, tables.Members, string(w.Key), "a member of a new service has status %q without an acknowledgement", info.Status)
		}
	}
}

// recovery checks the data about the previous service in a recovery.
func (t *transaction) recovery(info tables.ServiceInfo) {
	before := t.service()
	if t.resumes {
		if !t.mayResume() {
			t.found(Violation, tables.Recovery, "", "the service resumes from sealed secrets, but members did not allow it")
		}
		if t.newServiceKey(before.Cert, info.Cert) || info.CurrentServiceCreateTxID == nil || *info.CurrentServiceCreateTxID != t.id {
			t.found(Violation, tables.Service, "", "the service resumes with another identity")
		}
	}
	if info.Status != tables.ServiceRecovering {
		t.found(Violation, tables.Service, "", "the service has a new identity and status %q, want Recovering: members did not agree to it", info.Status)
	}
	if v, ok := t.unitValue(tables.PreviousServiceIdentity); ok {
		var last string
		if json.Unmarshal(v, &last) != nil || !samePEM([]byte(last), []byte(before.Cert)) {
			t.found(Violation, tables.PreviousServiceIdentity, "", "the recorded previous service identity does not match the earlier one")
		}
	}
	if v, ok := t.unitValue(tables.PreviousServiceRoot); ok {
		var root string
		if json.Unmarshal(v, &root) != nil || root != t.lastRoot {
			t.found(Violation, tables.PreviousServiceRoot, "", "the recorded last root does not match the last signature")
		}
	}
}

// firstNode checks the nodes of a new service: one is trusted, and all others are retired.
func (t *transaction) firstNode() {
	m := t.writes(tables.Nodes)
	if m == nil {
		t.found(Violation, tables.Nodes, "", "the service starts without a node")
		return
	}
	trusted := 0
	for _, w := range m.Writes {
		var after tables.NodeInfo
		if json.Unmarshal(w.Value, &after) != nil {
			t.found(Violation, tables.Nodes, string(w.Key), "the node's record does not parse")
			continue
		}
		switch {
		case after.Status == tables.NodeTrusted && !t.before.Has(tables.Nodes, w.Key):
			trusted++
		case after.Status == tables.NodeRetired && t.before.Has(tables.Nodes, w.Key) && t.onlyField(w, "status", "retired_committed"):
		default:
			t.found(Violation, tables.Nodes, string(w.Key), "the record of a node was changed without a signed request")
		}
	}
	if trusted != 1 {
		t.found(Violation, tables.Nodes, "", "the service starts with %d new trusted nodes, want one", trusted)
	}
	changed := rowsOf([]kv.MapWrites{*m})
	t.before.ForEach(tables.Nodes, func(id, value []byte) bool {
		var info tables.NodeInfo
		_, written := changed[row{tables.Nodes, string(id)}]
		if !written && (json.Unmarshal(value, &info) != nil || info.Status != tables.NodeRetired) {
			t.found(Violation, tables.Nodes, string(id), "a node of the previous service is not retired")
		}
		return true
	})
}

// onlyField reports whether a write to a table of nodes changes only these fields. Records
// of services before 2.0 also get their interfaces in the current format.
func (t *transaction) onlyField(w kv.Write, fields ...string) bool {
	before, ok, err := tables.GetJSON[map[string]json.RawMessage](t.before, tables.Nodes, w.Key)
	var after map[string]json.RawMessage
	if err != nil || !ok || json.Unmarshal(w.Value, &after) != nil {
		return false
	}
	for _, field := range fields {
		delete(before, field)
		delete(after, field)
	}
	for _, added := range []string{"node_to_node_interface", "rpc_interfaces"} {
		if _, had := before[added]; !had {
			delete(after, added)
		}
	}
	a, errA := json.Marshal(before)
	b, errB := json.Marshal(after)
	return errA == nil && errB == nil && sameJSON(a, b)
}
