package governance

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

// effects has the node's functions for a repeated run of apply. Rows that only the node can
// make with its keys are copied from the transaction.
type effects struct {
	*transaction
	faults []difference
}

func (fx *effects) fault(table, format string, args ...any) {
	fx.faults = append(fx.faults, difference{row{table, string(tables.UnitKey())}, fmt.Sprintf(format, args...)})
}

func (fx *effects) forApply(tx app.Tx) *js.Effects {
	return &js.Effects{
		TriggerLedgerRekey:           func() error { return fx.rekey(tx) },
		TriggerRecoverySharesRefresh: func() error { return fx.shares(tx) },
		TriggerLedgerChunk:           func() error { return nil },
		TriggerSnapshot:              func() error { return nil },
		TransitionServiceToOpen:      func(previous, next []byte) error { return fx.openService(tx, previous, next) },
		SetSealedResume: func(allowed bool) error {
			return tables.PutJSON(tx, tables.SealedResume, tables.UnitKey(), tables.SealedResumePolicy{Allowed: allowed})
		},
		LatestLedgerSecretSeqno:     func() (synod.SeqNo, error) { return fx.secretFrom, nil },
		GenerateEndorsedCertificate: fx.endorsed,
		GenerateNetworkCertificate:  fx.renewed,
	}
}

// take copies a row that only the node can make, after look has checked it.
func (fx *effects) take(tx app.Tx, table string, look func(value []byte) error) {
	value, ok := fx.unitValue(table)
	if !ok {
		fx.fault(table, "is missing, but the node must write it")
		return
	}
	if err := look(value); err != nil {
		fx.fault(table, "differs from a node's writes: %s", err)
	}
	tx.Put(table, tables.UnitKey(), value)
}

// shares copies new recovery shares. They must belong to active members with an encryption
// key.
func (fx *effects) shares(tx app.Tx) error {
	fx.take(tx, tables.Shares, func(value []byte) error {
		if fx.rekeyed {
			return nil
		}
		return sharesFor(tx, value)
	})
	return nil
}

func sharesFor(tx tables.Reader, value []byte) error {
	var row tables.RecoveryShares
	if err := json.Unmarshal(value, &row); err != nil {
		return err
	}
	for id := range row.EncryptedShares {
		info, _, err := tables.GetJSON[tables.MemberInfo](tx, tables.Members, []byte(id))
		if err != nil || info.Status != tables.MemberActive || !tx.Has(tables.MemberEncryptionKeys, []byte(id)) {
			return fmt.Errorf("a share for %s, who is not an active recovery member", id)
		}
	}
	return nil
}

func pastSecret(value []byte) error {
	var row tables.EncryptedPastSecret
	return json.Unmarshal(value, &row)
}

// secretsFor checks that encrypted ledger secrets are only for nodes of the service.
func secretsFor(tx tables.Reader, value []byte) error {
	var row tables.LedgerSecretsForNodes
	if err := json.Unmarshal(value, &row); err != nil {
		return err
	}
	for id := range row {
		info, ok, err := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, []byte(id))
		if err != nil || !ok || info.Status == tables.NodePending {
			return fmt.Errorf("a secret for %s, which is not a node of the service", id)
		}
	}
	return nil
}

func (fx *effects) rekey(tx app.Tx) error {
	if fx.rekeyed {
		for _, table := range rekeyTables {
			fx.take(tx, table, func([]byte) error { return nil })
		}
		return nil
	}
	if fx.service().Status != tables.ServiceOpen {
		return errors.New("the service is not open")
	}
	if err := fx.shares(tx); err != nil {
		return err
	}
	fx.take(tx, tables.HistoricalLedgerSecret, pastSecret)
	fx.take(tx, tables.EncryptedLedgerSecrets, func(v []byte) error { return secretsFor(tx, v) })
	return nil
}

// service returns the service's record before the transaction.
func (t *transaction) service() tables.ServiceInfo {
	info, _, err := tables.GetJSON[tables.ServiceInfo](t.before, tables.Service, tables.UnitKey())
	if err != nil {
		return tables.ServiceInfo{}
	}
	return info
}

// openService repeats the opening of the service that members have accepted (CCF:
// src/node/node_state.h, transition_service_to_open).
func (fx *effects) openService(tx app.Tx, previous, next []byte) error {
	info := fx.service()
	switch info.Status {
	case tables.ServiceOpen, tables.ServiceWaitingForRecoveryShares:
		return nil
	case tables.ServiceRecovering:
		last, ok, err := tables.GetJSON[string](tx, tables.PreviousServiceIdentity, tables.UnitKey())
		if err != nil || !ok || previous == nil || !sameIdentity(string(previous), last) {
			return errors.New("the previous service identity does not match")
		}
	case tables.ServiceOpening:
	default:
		return errors.New("there is no service")
	}
	if !sameIdentity(string(next), info.Cert) {
		return errors.New("the next service identity does not match")
	}
	if info.Status == tables.ServiceRecovering {
		return fx.awaitShares(tx)
	}
	_, err := fx.countNewHolders(tx)
	if err != nil {
		return err
	}
	if err := fx.shares(tx); err != nil {
		return err
	}
	fx.take(tx, tables.HistoricalLedgerSecret, pastSecret)
	if _, ok := fx.unitValue(tables.ServiceEndorsement); ok { // services before 6.0 write none
		fx.take(tx, tables.ServiceEndorsement, fx.endorsement)
	}
	return fx.setStatus(tx, tables.ServiceOpen)
}

// sameIdentity compares two certificates by their keys, as a node does. CCF may end PEM with a zero byte.
func sameIdentity(a, b string) bool {
	return identity.SameKey(strings.TrimRight(a, "\x00"), strings.TrimRight(b, "\x00"))
}

// awaitShares repeats the step in which a recovered service begins to wait for shares.
func (fx *effects) awaitShares(tx app.Tx) error {
	tx.Clear(tables.SubmittedShares)
	if value, ok := fx.unitValue(tables.LastRecoveryType); ok {
		fx.take(tx, tables.LastRecoveryType, func([]byte) error { return nil })
		if sameJSON(value, []byte(`"`+string(tables.RecoveryLocalUnsealing)+`"`)) {
			fx.take(tx, tables.EncryptedLedgerSecrets, func(v []byte) error { return secretsFor(tx, v) })
		}
	}
	return fx.setStatus(tx, tables.ServiceWaitingForRecoveryShares)
}

// setStatus changes only the status in the service's record, and the version of the
// previous record, which services up to 6.0 store.
func (t *transaction) setStatus(tx app.Tx, status tables.ServiceStatus) error {
	after, ok := t.serviceAfter()
	last, _ := t.before.VersionOfPreviousWrite(tables.Service, tables.UnitKey())
	if n := after.PreviousServiceIdentityVersion; ok && n != nil && *n == uint64(last) {
		if err := setField(tx, tables.Service, tables.UnitKey(), "previous_service_identity_version", last); err != nil {
			return err
		}
	}
	return setField(tx, tables.Service, tables.UnitKey(), "status", status)
}

// setField changes one field of a record and keeps all others.
func setField(tx app.Tx, table string, key []byte, field string, v any) error {
	record, _, err := tables.GetJSON[map[string]json.RawMessage](tx, table, key)
	if err != nil {
		return err
	}
	if record == nil {
		return fmt.Errorf("table %s has no such row", table)
	}
	if record[field], err = json.Marshal(v); err != nil {
		return err
	}
	return tables.PutJSON(tx, table, key, record)
}

func samePEM(a, b []byte) bool {
	ca, err := identity.ParseCertPEM(bytes.TrimRight(a, "\x00"))
	if err != nil {
		return false
	}
	cb, err := identity.ParseCertPEM(bytes.TrimRight(b, "\x00"))
	return err == nil && bytes.Equal(ca.Raw, cb.Raw)
}

// endorsement checks that the service's key has signed the endorsement of an identity.
func (t *transaction) endorsement(value []byte) error {
	var row tables.COSEEndorsement
	if err := json.Unmarshal(value, &row); err != nil {
		return err
	}
	_, msg, err := cose.ParseEndorsement(row.Endorsement)
	if err != nil {
		return err
	}
	key, err := t.serviceKey()
	if err != nil {
		return err
	}
	return msg.Verify(key, nil)
}

// endorsed returns the certificate that the node made for a request. It must be for the key
// in the request, signed by the service, and have these dates.
func (fx *effects) endorsed(csrPEM, validFrom string, days int) (string, error) {
	key, err := csrKey(csrPEM)
	if err != nil {
		return "", err
	}
	m := fx.writes(tables.NodeEndorsedCertificates)
	if m == nil {
		return "", errors.New("the endorsed certificate was not recorded")
	}
	for _, w := range m.Writes {
		cert, err := identity.ParseCertPEM(bytes.TrimRight(w.Value, "\x00"))
		if err != nil || string(identity.NodeIDOf(cert.PublicKey)) != string(w.Key) || !bytes.Equal(cert.RawSubjectPublicKeyInfo, key) {
			continue
		}
		if err := fx.byService(cert); err != nil {
			fx.fault(tables.NodeEndorsedCertificates, "has a certificate of node %s that the service did not sign: %s", w.Key, err)
		}
		if err := valid(cert, validFrom, days); err != nil {
			fx.fault(tables.NodeEndorsedCertificates, "has a certificate of node %s with other dates: %s", w.Key, err)
		}
		return string(w.Value), nil
	}
	return "", errors.New("no endorsed certificate was recorded for the node's key")
}

// renewed returns the service's new certificate, which must be for its current key.
func (fx *effects) renewed(validFrom string, days int) (string, error) {
	value, ok := fx.unitValue(tables.Service)
	var info tables.ServiceInfo
	if !ok || json.Unmarshal(value, &info) != nil {
		return "", errors.New("the service's new certificate was not recorded")
	}
	cert, err := identity.ParseCertPEM([]byte(info.Cert))
	if err != nil {
		return "", err
	}
	if err := fx.byService(cert); err != nil {
		fx.fault(tables.Service, "has a certificate that the service did not sign: %s", err)
	}
	if err := valid(cert, validFrom, days); err != nil {
		fx.fault(tables.Service, "has a certificate with other dates: %s", err)
	}
	return info.Cert, nil
}

// valid compares a certificate's dates with the requested ones.
func valid(cert *x509.Certificate, from string, days int) error {
	start, err := identity.ParseTime(from)
	if err != nil {
		return err
	}
	start = start.Truncate(time.Second)
	end := start.Add(time.Duration(days)*24*time.Hour - time.Second)
	if !cert.NotBefore.Equal(start) || !cert.NotAfter.Equal(end) {
		return fmt.Errorf("from %s to %s, not from %s to %s", cert.NotBefore, cert.NotAfter, start, end)
	}
	return nil
}
