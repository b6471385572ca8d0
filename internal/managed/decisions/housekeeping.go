package decisions

import (
	"context"
	"database/sql"
	"encoding/json"
	"slices"

	"synod/internal/crypto/cose"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// isHousekeeping is the SQL condition for the proposals that a list may fold away. One that is open, has failed,
// or has a ballot concerns the members, whatever its actions are.
const isHousekeeping = "(routine AND state = 'Accepted' AND ballots = 0)"

// routineActions keep the nodes running. A constitution may let the operator do more alone, such as open the
// service or change the allowed code, but members should see that.
var routineActions = []string{
	"transition_node_to_trusted", "remove_node", "trigger_snapshot", "trigger_ledger_chunk",
	"set_node_certificate_validity", "set_all_nodes_certificate_validity", "set_service_certificate_validity",
}

func hasOnlyRoutineActions(body []byte) bool {
	actions, err := tables.ProposedActions(body)
	other := func(a tables.ProposedAction) bool { return !slices.Contains(routineActions, a.Name) }
	return err == nil && len(actions) > 0 && !slices.ContainsFunc(actions, other)
}

// markIfRoutine marks a proposal that an operator has made, and that has only routine actions.
func (w *writer) markIfRoutine(id, proposer string, body []byte) error {
	row, err := w.state(tables.Members, proposer)
	if err != nil {
		return err
	}
	var member tables.MemberInfo
	_ = json.Unmarshal(row, &member) // a member without a readable row is no operator
	if !tables.IsOperator(member.MemberData) || !hasOnlyRoutineActions(body) {
		return nil
	}
	return w.run("UPDATE proposals SET routine = 1 WHERE network = ? AND id = ?", id)
}

// migrateToVersion3 adds the columns routine and tally. It judges proposers by their present data.
func migrateToVersion3(ctx context.Context, db *sql.DB) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // it does nothing after the commit
	if _, err := tx.ExecContext(ctx, "ALTER TABLE proposals ADD COLUMN routine INTEGER NOT NULL DEFAULT 0; "+
		"ALTER TABLE proposals ADD COLUMN tally BLOB; PRAGMA user_version = 3"); err != nil {
		return err
	}
	type proposal struct {
		network      int64
		id, proposer string
	}
	unvoted, err := model.RowsOf(ctx, tx, func(row model.Scanner) (p proposal, err error) {
		err = row.Scan(&p.network, &p.id, &p.proposer)
		return p, err
	}, "SELECT network, id, proposer FROM proposals WHERE ballots = 0")
	if err != nil {
		return err
	}
	for _, p := range unvoted {
		w := &writer{ctx: ctx, tx: tx, network: p.network}
		body, err := w.storedBody(p.id)
		if err != nil {
			return err
		}
		if err := w.markIfRoutine(p.id, p.proposer, body); err != nil {
			return err
		}
	}
	return tx.Commit()
}

// storedBody returns the text of a proposal from its signed message, or nil if the index has none.
func (w *writer) storedBody(id string) ([]byte, error) {
	packed, err := model.RowsOf(w.ctx, w.tx, column[[]byte], "SELECT message FROM events WHERE network = ? AND proposal = ? AND what = ?", w.network, id, Proposed)
	if err != nil || len(packed) == 0 {
		return nil, err
	}
	message, err := unpack(packed[0])
	if err != nil {
		return nil, err
	}
	if m, err := cose.ParseRecorded(message); err == nil { // old ledgers have proposals without a COSE message
		return m.Payload, nil
	}
	return nil, nil
}
