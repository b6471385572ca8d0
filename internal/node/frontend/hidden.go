package frontend

import (
	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// view returns a transaction as the mount's policies and handlers see it. For a nil *kv.Tx it returns
// nil, not an interface that contains it.
func (m *mount) view(tx *kv.Tx) app.Tx {
	switch {
	case tx == nil:
		return nil
	case m.node || m.governs:
		return tx
	}
	return applicationTx{tx}
}

// applicationTx is a transaction without the rows of the members that are hidden from applications.
// Policies read these rows, so they refuse such a member. A check in the policies alone would not be
// enough, because applications also look their callers up in the members' tables themselves.
type applicationTx struct{ *kv.Tx }

func isMemberTable(name string) bool {
	return name == tables.MemberCerts || name == tables.Members || name == tables.MemberEncryptionKeys || name == tables.MemberAcks
}

func (tx applicationTx) hides(name string, key []byte) bool {
	return isMemberTable(name) && tables.IsHiddenMember(tx.Tx, key)
}

func (tx applicationTx) Get(name string, key []byte) ([]byte, bool) {
	if tx.hides(name, key) {
		return nil, false
	}
	return tx.Tx.Get(name, key)
}

func (tx applicationTx) Has(name string, key []byte) bool {
	_, ok := tx.Get(name, key)
	return ok
}

func (tx applicationTx) VersionOfPreviousWrite(name string, key []byte) (synod.SeqNo, bool) {
	if tx.hides(name, key) {
		return 0, false
	}
	return tx.Tx.VersionOfPreviousWrite(name, key)
}

func (tx applicationTx) ForEach(name string, visit func(key, value []byte) bool) {
	tx.Range(name, nil, nil, visit)
}

func (tx applicationTx) Range(name string, from, to []byte, visit func(key, value []byte) bool) {
	tx.Tx.Range(name, from, to, tx.withoutHidden(name, visit))
}

func (tx applicationTx) RangeReverse(name string, from, to []byte, visit func(key, value []byte) bool) {
	tx.Tx.RangeReverse(name, from, to, tx.withoutHidden(name, visit))
}

func (tx applicationTx) withoutHidden(name string, visit func(key, value []byte) bool) func(key, value []byte) bool {
	if !isMemberTable(name) {
		return visit
	}
	return func(key, value []byte) bool { return tx.hides(name, key) || visit(key, value) }
}

func (tx applicationTx) Len(name string) (count int) {
	if !isMemberTable(name) {
		return tx.Tx.Len(name)
	}
	tx.ForEach(name, func(_, _ []byte) bool {
		count++
		return true
	})
	return count
}
