package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"synod"
	"synod/internal/base/jsonwalk"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Accepts checks a transaction before it is ordered. It returns an error if the ledger
// could not be verified or recovered with this transaction in it. store has the state
// before the transaction. The check is stricter than Verifier, so that CCF's tools and all
// nodes can read the rows too. It protects the ledger from a constitution that writes
// invalid rows.
func Accepts(store *kv.Store, ws *kv.WriteSet) error {
	for i := range ws.Maps {
		var check func(tables.Reader, kv.MapWrites) error
		switch ws.Maps[i].Name {
		case tables.Nodes:
			check = acceptNodes
		case tables.NodeEndorsedCertificates:
			check = func(_ tables.Reader, m kv.MapWrites) error {
				s := newState()
				s.strict = true
				return s.certificates(m)
			}
		case tables.Service:
			check = acceptService
		case tables.Members:
			check = acceptRows[tables.MemberInfo]
		case tables.ServiceConfiguration:
			check = acceptRows[tables.ServiceConfig]
		default:
			continue
		}
		before := store.Begin()
		err := check(before, ws.Maps[i])
		before.Release()
		if err != nil {
			return fmt.Errorf("invalid row for map %s, which recovery and verification could not read: %w", ws.Maps[i].Name, err)
		}
	}
	return nil
}

// acceptRows checks a table that the service and its recovery read completely, because a
// single row that is not a T would stop them.
func acceptRows[T any](_ tables.Reader, m kv.MapWrites) error {
	for _, w := range m.Writes {
		var row T
		if err := json.Unmarshal(w.Value, &row); err != nil {
			return fmt.Errorf("row %q: %w", w.Key, err)
		}
	}
	return nil
}

func acceptNodes(before tables.Reader, m kv.MapWrites) error {
	s := newState()
	s.strict = true
	for _, key := range m.Removes {
		if before.Has(m.Name, key) {
			s.nodeStatus[synod.NodeID(key)] = tables.NodeRetired
		}
	}
	if err := s.nodes(m); err != nil {
		return err
	}
	for _, w := range m.Writes {
		var info tables.NodeInfo
		err := json.Unmarshal(w.Value, &info)
		if err == nil {
			err = plain(w.Value, map[string]string{"status": string(info.Status)})
		}
		if err == nil && !slices.Contains(nodeStatuses, info.Status) {
			err = fmt.Errorf("status %q", info.Status)
		}
		// Ledger secrets are encrypted with this key. A node that cannot decrypt one must
		// stop.
		old, known, _ := tables.GetJSON[tables.NodeInfo](before, m.Name, w.Key)
		if err == nil && known && old.EncryptionPubKey != info.EncryptionPubKey {
			err = errors.New("its encryption key may not change")
		}
		if err != nil {
			return fmt.Errorf("record of node %q: %w", w.Key, err)
		}
		if !utf8.Valid(w.Key) {
			return fmt.Errorf("the node ID %q is not valid UTF-8", w.Key)
		}
	}
	return nil
}

func acceptService(before tables.Reader, m kv.MapWrites) error {
	s := newState()
	if now, ok := before.Get(m.Name, tables.UnitKey()); ok {
		if err := s.service(synod.TxID{}, kv.MapWrites{Name: m.Name, Writes: []kv.Write{{Key: tables.UnitKey(), Value: now}}}); err != nil {
			return fmt.Errorf("the current record: %w", err)
		}
	}
	if err := s.service(synod.TxID{}, m); err != nil {
		return err
	}
	var info tables.ServiceInfo
	err := json.Unmarshal(m.Writes[0].Value, &info)
	if err == nil {
		err = plain(m.Writes[0].Value, map[string]string{"status": string(info.Status), "cert": info.Cert})
	}
	// A recovery needs the first transaction of the previous service.
	old, known, _ := tables.GetJSON[tables.ServiceInfo](before, m.Name, tables.UnitKey())
	if begin := old.CurrentServiceCreateTxID; err == nil && known && begin != nil &&
		(info.CurrentServiceCreateTxID == nil || *info.CurrentServiceCreateTxID != *begin) {
		err = errors.New("current_service_create_txid may not change")
	}
	if err != nil {
		return fmt.Errorf("service record: %w", err)
	}
	return nil
}

// nestedMax is the maximum nesting of the records that verification reads. Members can add
// data to these records, and CCF's tools fail at a nesting somewhat below 1000.
const nestedMax = 256

// plain returns an error if other JSON parsers could read a record differently from
// encoding/json. This package accepts field names in any case, and text that is not UTF-8.
func plain(value []byte, fields map[string]string) error {
	if !utf8.Valid(value) {
		return errors.New("it is not valid UTF-8")
	}
	if jsonwalk.Depth(value) > nestedMax {
		return fmt.Errorf("it is nested more than %d levels deep", nestedMax)
	}
	var found map[string]any
	if err := json.Unmarshal(value, &found); err != nil {
		return err
	}
	for name, seen := range fields {
		if found[name] != seen {
			return fmt.Errorf("JSON parsers may read its field %q differently", name)
		}
	}
	return nil
}
