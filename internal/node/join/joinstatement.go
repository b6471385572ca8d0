package join

import (
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/statement"
	"synod/internal/store/hostfile"
	"synod/internal/store/tables"
)

// ReadStatement reads the transparent statement that this node shows when it asks to join.
// It returns nil if none is configured.
func ReadStatement(cfg *config.Config) ([]byte, error) {
	name := cfg.Command.Join.StatementFile
	if name == "" {
		return nil, nil
	}
	signed, err := hostfile.ReadBytes(name, statement.SizeMax)
	if err == nil {
		_, err = cose.Parse(signed)
	}
	if err != nil {
		return nil, &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("command.join.host_data_transparent_statement_path: %s must be a binary COSE_Sign1 message: %w", name, err)}
	}
	return signed, nil
}

// checkPending handles a further request of a Pending node. If the node join policy has changed,
// it judges the node's statement again: mayBeTrusted cannot run scripts.
func (a *Admission) checkPending(c *app.Context, id synod.NodeID, key any, q tables.QuoteInfo) error {
	row, stated := core.Readable[tables.NodeStatement](c.Tx(), tables.NodeStatements, string(id))
	outdated := stated && row.Policy != core.NodeJoinPolicyDigest(c.Tx())
	if a.pending.asks(id) || (outdated && !a.Replica.Role().Leading) {
		return a.Locator.RedirectToPrimary(c, "/node/join")
	}
	if !outdated {
		return nil
	}
	_, accepted, err := a.JoinPolicy.CheckEvidence(c.Context(), c.Tx(), key, q, row.Statement)
	if accepted == nil {
		return err
	}
	return tables.PutJSON(c.Tx(), tables.NodeStatements, []byte(id), accepted)
}
