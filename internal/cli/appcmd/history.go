package appcmd

import (
	"context"
	"encoding/json"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/appdiff"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/verify/ledgercheck"
)

// deployment is an application that a service has run, or its removal.
type deployment struct {
	TxID      synod.TxID `json:"transaction_id"` // that deployed it
	Digest    string     `json:"digest"`         // of endpoints and modules; "" if the application was removed
	SizeBytes int        `json:"size_bytes"`     // of the modules
	Trusted   *string    `json:"trusted"`        // the key that has signed it; nil if a node has only told it
	app       *evidence.Application
}

// history replays the tables of the application.
type history struct {
	endpoints, modules map[string]string
	past               []*deployment // oldest first
}

// deployments reads the deployments from a service's ledger files, up to the last signature of the trusted
// service, and the later ones from a node. It fails unless they include the current application.
// If they do, but others may be missing, it returns them with an error.
func deployments(ctx context.Context, env *command.Env, n *command.Conn, paths []string) ([]*deployment, error) {
	if !n.Given() {
		return nil, client.ErrNoServiceCertificate
	}
	checker, err := n.LedgerChecker(ctx)
	if err != nil {
		return nil, err
	}
	dirs, removeUnpacked, err := command.OpenLedger(ctx, env, paths)
	if err != nil {
		return nil, err
	}
	defer removeUnpacked()
	h := &history{endpoints: map[string]string{}, modules: map[string]string{}}
	result, err := checker(ctx, ledgercheck.Options{Visit: h.addEntry}, dirs...)
	if err != nil {
		return nil, command.LedgerError(err)
	}
	ctx, cl, done, err := n.Dial(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	now, err := appdiff.FromService(ctx, cl.Governance)
	if err != nil {
		return nil, err
	}
	inFiles := len(h.past)
	err = h.addRecent(ctx, cl, result.Good, now)
	if err != nil && !h.endsWith(now) {
		return nil, hint.Add(
			fmt.Errorf("the ledger files do not contain the current application; they are signed up to %s, and the node has not told the rest: %s", result.Good, err.Error()),
			"add newer ledger files with --ledger, or run synod ledger download again")
	}
	command.NoteLedger(env, result)
	if len(h.past) > inFiles {
		_, _ = fmt.Fprintf(env.Stderr, "note: the files are signed up to %s. Later deployments are reported by the node and not verified, as for synod app diff\n", result.Good)
	}
	if err != nil {
		return h.past, hint.Add(fmt.Errorf("deployments after %s may be missing, because the node has not told them: %s", result.Good, err.Error()),
			"add newer ledger files with --ledger, or run synod ledger download again. To go back without them, name the transaction with --to")
	}
	return h.past, nil
}

// endsWith reports whether the last deployment has left an application.
func (h *history) endsWith(app *evidence.Application) bool {
	present := &evidence.Application{}
	if len(h.past) > 0 {
		present = h.past[len(h.past)-1].app
	}
	return appdiff.Compare(present, app).Equal
}

func (h *history) addEntry(e ledgercheck.Entry) error {
	written, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return fmt.Errorf("public tables of %s: %w", e.TxID, err)
	}
	return h.add(e.TxID, written, e.Trusted)
}

// add replays a transaction, and notes it if it has written the application.
func (h *history) add(id synod.TxID, written []kv.MapWrites, trusted *string) error {
	touched := false
	for _, m := range written {
		switch m.Name {
		case tables.Endpoints:
			replay(h.endpoints, m)
		case tables.Modules:
			replay(h.modules, m)
		default:
			continue
		}
		touched = true
	}
	if !touched {
		return nil
	}
	d, err := newDeployment(id, h.endpoints, h.modules)
	if err != nil {
		return err
	}
	d.Trusted = trusted
	h.past = append(h.past, d)
	return nil
}

func replay(rows map[string]string, m kv.MapWrites) {
	for _, w := range m.Writes {
		rows[string(w.Key)] = string(w.Value)
	}
	for _, key := range m.Removes {
		delete(rows, string(key))
	}
}

// newDeployment copies the rows, whose texts are shared by all deployments
// that have them.
func newDeployment(id synod.TxID, endpoints, modules map[string]string) (*deployment, error) {
	d := &deployment{TxID: id, app: &evidence.Application{Endpoints: map[string]map[string]string{}, Modules: evidence.ModulesByName(modules)}}
	for name, row := range endpoints {
		var properties map[string]json.RawMessage
		if err := json.Unmarshal([]byte(row), &properties); err != nil {
			return nil, fmt.Errorf("endpoint %s of %s: %w", name, id, err)
		}
		d.app.Endpoints[name] = evidence.Properties(properties)
	}
	for _, source := range modules {
		d.SizeBytes += len(source)
	}
	var err error
	if d.Digest, err = d.app.Digest(); err != nil {
		return nil, fmt.Errorf("transaction %s: %w", id, err)
	}
	return d, nil
}
