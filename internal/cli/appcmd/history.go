package appcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/verify/appdiff"
	"synod/internal/verify/evidence"
	"synod/internal/verify/report"
)

// deployment is an application that a service has run, or its removal.
type deployment struct {
	TxID      synod.TxID `json:"transaction_id"` // that deployed it
	Digest    string     `json:"digest"`         // of endpoints and modules; "" if the application was removed
	SizeBytes int        `json:"size_bytes"`     // of the modules
	app       *evidence.Application
}

// deployments reads the deployments from a service's ledger files, oldest first, up to the last
// signature of the trusted service. It fails unless the last one is the current application.
func deployments(ctx context.Context, n *command.Conn, dirs []string) ([]*deployment, error) {
	if n.ServiceCert == "" {
		return nil, client.ErrNoServiceCertificate
	}
	want, err := pemfile.ReadServiceCertificate(n.ServiceCert)
	if err != nil {
		return nil, err
	}
	past, result, err := replayDeployments(ctx, dirs)
	if err != nil {
		return nil, command.LedgerError(err)
	}
	if err := report.SameService(result, want); err != nil {
		return nil, command.LedgerError(err)
	}
	for len(past) > 0 && past[len(past)-1].TxID.SeqNo > result.Good.SeqNo {
		past = past[:len(past)-1]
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
	present := &evidence.Application{}
	if len(past) > 0 {
		present = past[len(past)-1].app
	}
	if !appdiff.Compare(present, now).Equal {
		return nil, hint.Add(fmt.Errorf("the ledger files do not contain the current application; they are signed up to %s", result.Good),
			"add newer ledger files with --ledger. A download has only complete files: the action trigger_ledger_chunk completes one")
	}
	return past, nil
}

// replayDeployments replays the tables of the application.
func replayDeployments(ctx context.Context, dirs []string) ([]*deployment, *check.Report, error) {
	var past []*deployment
	endpoints, modules := map[string]string{}, map[string]string{}
	report, err := check.Replay(ctx, func(e *ledger.Entry, _ *check.Verifier) error {
		written, err := kv.DecodeDomain(e.PublicMaps, true)
		if err != nil {
			return fmt.Errorf("public tables of %s: %w", e.TxID, err)
		}
		touched := false
		for _, m := range written {
			switch m.Name {
			case tables.Endpoints:
				replay(endpoints, m)
			case tables.Modules:
				replay(modules, m)
			default:
				continue
			}
			touched = true
		}
		if !touched {
			return nil
		}
		d, err := newDeployment(e.TxID, endpoints, modules)
		past = append(past, d)
		return err
	}, dirs...)
	if err != nil {
		return nil, nil, err
	}
	if report.Good.IsZero() {
		return nil, nil, command.Unverified(errors.New("ledger has no valid signature"))
	}
	return past, report, nil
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
