package governance

import (
	"encoding/json"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// framework checks a transaction without a signed request. Nodes make such transactions
// themselves. Each rule removes the tables that it explains. If a table remains, no rule
// allows its writes.
func (t *transaction) framework() {
	left := map[string]bool{}
	for _, m := range governed(t.maps) {
		left[m.Name] = true
	}
	take := func(what string, names ...string) {
		var mine []string
		for _, n := range names {
			if left[n] {
				delete(left, n)
				mine = append(mine, n)
			}
		}
		if what != "" {
			t.event(Event{What: what, Tables: mine})
		}
	}
	if _, ok := t.unitValue(tables.Snapshots); ok {
		take("", tables.Snapshots)
	}
	if t.ownRekey(tables.Shares) {
		take("replaced the ledger secret, as was due", rekeyTables...)
	}
	take("", tables.Raft, tables.RekeyDue)
	t.checkList()
	take("", tables.ListSegments, tables.ListBlocks)
	t.checkKeptCounts()
	t.checkHorizon()
	take("", tables.Horizon, tables.KeptCounts, tables.RetentionClock)
	take("", tables.NodeStarts, tables.NodeStatements)
	if left[tables.NodeReaders] && t.readersKeepRoles() {
		take("", tables.NodeReaders)
	}
	if left[tables.Nodes] || left[tables.NodeEndorsedCertificates] {
		if what := t.nodes(); what != "" {
			take(what, tables.Nodes, tables.NodeEndorsedCertificates)
		}
	}
	switch {
	case left[tables.Service] && t.unsealed():
		take("resumed with the sealed ledger secrets", tables.Service, tables.SubmittedShares, tables.LastRecoveryType, tables.EncryptedLedgerSecrets)
	case left[tables.Service] && t.recovered():
		t.report.Recoveries++
		take("completed the recovery", tables.Service, tables.SubmittedShares, tables.HistoricalLedgerSecret,
			tables.Shares, tables.ServiceEndorsement)
		if t.countedNewHolders() {
			take("counted the new share holders", newHolderTables...)
		}
	case left[tables.HistoricalLedgerSecret] && !left[tables.Service] && t.recoveredAgain():
		take("completed the recovery again, after a change of the primary", tables.HistoricalLedgerSecret, tables.Shares, tables.ServiceEndorsement)
	case left[tables.SubmittedShares] && t.shareSubmitted():
		take("submitted a recovery share", tables.SubmittedShares, tables.EncryptedLedgerSecrets)
	}
	for _, name := range []string{tables.JWTSigningKeys, tables.JWTSigningCerts} {
		if left[name] && t.refreshedKeys(name) {
			take("refreshed JWT signing keys", name)
		}
	}
	if left[legacySigningKeys] {
		take("wrote JWT signing keys", legacySigningKeys, tables.JWTSigningKeyV1, tables.JWTSigningKeyIssuer)
		t.found(Legacy, legacySigningKeys, "", "JWT signing keys in the format of services before 5.0; this tool cannot check them")
	}
	for _, m := range governed(t.maps) {
		if left[m.Name] {
			t.found(Violation, m.Name, "", "table %s was written at %s without a signed request", m.Name, t.id)
		}
	}
}

// recovered reports whether the transaction completes a recovery. Members have accepted it
// and submitted enough shares.
func (t *transaction) recovered() bool {
	value, ok := t.unitValue(tables.Service)
	if !ok || t.service().Status != tables.ServiceWaitingForRecoveryShares {
		return false
	}
	want := t.store.Begin()
	defer want.Release()
	if t.setStatus(want, tables.ServiceOpen) != nil {
		return false
	}
	record, _ := want.Get(tables.Service, tables.UnitKey())
	if !sameJSON(record, value) {
		return false
	}
	if m := t.writes(tables.SubmittedShares); m != nil && len(m.Writes) > 0 {
		return false
	}
	t.recoveredRows()
	return true
}

// unsealed reports whether the transaction stores the older ledger secrets of a resuming
// service, which members have allowed in advance. If the secrets could not be decrypted,
// the transaction begins to wait for members' shares instead.
func (t *transaction) unsealed() bool {
	value, ok := t.unitValue(tables.Service)
	if !ok || !t.resumes || !t.mayResume() || t.service().Status != tables.ServiceRecovering {
		return false
	}
	want := t.store.Begin()
	defer want.Release()
	if t.setStatus(want, tables.ServiceWaitingForRecoveryShares) != nil {
		return false
	}
	if record, _ := want.Get(tables.Service, tables.UnitKey()); !sameJSON(record, value) {
		return false
	}
	if m := t.writes(tables.SubmittedShares); m != nil && len(m.Writes) > 0 {
		return false
	}
	if v, ok := t.unitValue(tables.EncryptedLedgerSecrets); ok {
		if err := secretsFor(t.before, v); err != nil {
			t.found(Violation, tables.EncryptedLedgerSecrets, "", "ledger secrets are not encrypted for the service's nodes: %s", err)
		}
	}
	return true
}

// recoveredAgain reports whether a new primary repeats the transaction that completes a
// recovery.
func (t *transaction) recoveredAgain() bool {
	info := t.service()
	if info.Status != tables.ServiceOpen || info.RecoveryCount == nil || *info.RecoveryCount == 0 {
		return false
	}
	t.recoveredRows()
	return true
}

// recoveredRows checks the rows that a node writes at the end of a recovery.
func (t *transaction) recoveredRows() {
	if v, ok := t.unitValue(tables.ServiceEndorsement); ok {
		if err := t.endorsement(v); err != nil {
			t.found(Violation, tables.ServiceEndorsement, "", "the endorsement of the previous service is not signed with the service's key: %s", err)
		}
	} else if t.writes(tables.ServiceEndorsement) != nil {
		t.found(Violation, tables.ServiceEndorsement, "", "the table has other changes than the endorsement of the previous service")
	}
	if v, ok := t.unitValue(tables.Shares); ok {
		if err := sharesFor(t.before, v); err != nil {
			t.found(Violation, tables.Shares, "", "recovery shares do not match the members: %s", err)
		}
	}
}

// shareSubmitted reports whether the transaction stores a member's recovery share, or
// removes all shares. The request itself is not recorded, because it contains the share.
func (t *transaction) shareSubmitted() bool {
	m := t.writes(tables.SubmittedShares)
	if t.service().Status != tables.ServiceWaitingForRecoveryShares {
		return false
	}
	if len(m.Writes) == 0 {
		return true
	}
	if len(m.Writes) != 1 || t.member(synod.MemberID(m.Writes[0].Key)).Status != tables.MemberActive {
		return false
	}
	if v, ok := t.unitValue(tables.EncryptedLedgerSecrets); ok {
		if err := secretsFor(t.before, v); err != nil {
			t.found(Violation, tables.EncryptedLedgerSecrets, "", "ledger secrets are not encrypted for the service's nodes: %s", err)
		}
	}
	return true
}

// legacySigningKeys is the table of JWT keys in services before 5.0.
const legacySigningKeys = "public:ccf.gov.jwt.public_signing_keys"

// refreshedKeys reports whether all changes in a table of keys belong to issuers with
// auto_refresh.
func (t *transaction) refreshedKeys(table string) bool {
	m := t.writes(table)
	changed := map[string]bool{}
	for _, w := range append(writesOf(m.Removes), m.Writes...) {
		before, _, err := tables.GetJSON[[]json.RawMessage](t.before, table, w.Key)
		var after []json.RawMessage
		if err != nil || w.Value != nil && json.Unmarshal(w.Value, &after) != nil {
			return false
		}
		keysNotIn(before, after, changed)
		keysNotIn(after, before, changed)
	}
	for issuer := range changed {
		info, ok, err := tables.GetJSON[tables.JWTIssuer](t.before, tables.JWTIssuers, []byte(issuer))
		if err != nil || !ok || !info.AutoRefresh {
			return false
		}
	}
	return true
}

// keysNotIn adds the issuers of keys that are in a, but not unchanged in b.
func keysNotIn(a, b []json.RawMessage, issuers map[string]bool) {
	for _, k := range a {
		var of struct {
			Issuer string `json:"issuer"`
		}
		same := slices.ContainsFunc(b, func(o json.RawMessage) bool { return sameJSON(o, k) })
		if err := json.Unmarshal(k, &of); err != nil || !same {
			issuers[of.Issuer] = true
		}
	}
}

func writesOf(removes [][]byte) []kv.Write {
	all := make([]kv.Write, len(removes))
	for i, k := range removes {
		all[i].Key = k
	}
	return all
}
