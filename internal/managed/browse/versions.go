package browse

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/govwire/proposals"
	"synod/internal/store/tables"
)

// versionsMax is how many versions of an application are listed.
const versionsMax = 100

// whole is more bytes than a value can have, and more rows than an application has.
const whole = 1 << 30

// Version is an application that was in force. Versions come from the tables of the application, not from
// proposals: one that members did not accept has never written there.
type Version struct {
	Number    int        `json:"number"` // from 1
	TxID      synod.TxID `json:"tx"`
	At        uint64     `json:"at"` // when the deciding message was signed, in seconds since 1970; 0: unknown
	Proposal  string     `json:"proposalId"`
	Proposer  string     `json:"proposerId"`
	Endpoints int        `json:"endpoints"` // 0 if the application was removed
	Digest    string     `json:"digest"`    // equal for versions with the same content
	Modules   string     `json:"modules"`   // a digest of the modules, which the portal also computes of a proposal
}

// Bundle is an application as the action set_js_app takes it.
type Bundle struct {
	Metadata struct {
		Endpoints map[string]map[string]json.RawMessage `json:"endpoints"` // by path and method
	} `json:"metadata"`
	Modules []map[string]string `json:"modules"`
}

// Versions returns the last versions of the application, newest first.
func (x *Index) Versions(ctx context.Context) ([]Version, error) {
	changes, err := x.applicationChanges(ctx)
	if err != nil {
		return nil, err
	}
	all := []Version{}
	for i, at := range changes[:min(len(changes), versionsMax)] {
		v, known := x.versions[at]
		if !known {
			if v, err = x.version(ctx, at); err != nil {
				return nil, err
			}
			v.Number = len(changes) - i
			x.versions[at] = v
		}
		all = append(all, v)
	}
	return all, nil
}

// applicationChanges returns the entries that have changed the application, newest first.
func (x *Index) applicationChanges(ctx context.Context) (seqnos []synod.SeqNo, err error) {
	for _, table := range []string{tables.Modules, tables.Endpoints} {
		prefix := tablePrefix(kindChanges, table)
		err = scan(ctx, x.runs, prefix, prefix, func(c *cursor) (_ bool, err error) {
			seqnos, err = appendChanges(seqnos, c)
			return true, err
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(seqnos)
	slices.Reverse(seqnos)
	return slices.Compact(seqnos), nil
}

func (x *Index) version(ctx context.Context, at synod.SeqNo) (Version, error) {
	v := Version{TxID: x.TxID(at)}
	b, err := x.Bundle(ctx, at)
	if err != nil {
		return v, err
	}
	for _, methods := range b.Metadata.Endpoints {
		v.Endpoints += len(methods)
	}
	text, err := json.Marshal(b)
	if err != nil {
		return v, err
	}
	v.Digest = sha256hex.Sum(text)
	v.Modules = b.modulesDigest()
	var decoded proposals.Transaction
	for _, table := range []string{tables.ProposalsInfo, tables.COSEHistory} {
		prefix := tablePrefix(kindWrite, table)
		err := scan(ctx, x.runs, prefix, prefix, func(c *cursor) (bool, error) {
			if c.seqno != at {
				return true, nil
			}
			row, err := x.row(c, whole)
			decoded.AddReadable(table, row.Key, row.Value)
			return true, err
		})
		if err != nil {
			return v, err
		}
	}
	v.Proposal = decoded.Accepted
	v.Proposer = string(decoded.Infos[decoded.Accepted].ProposerID)
	v.At = decoded.Cause().Header.CreatedAt
	return v, nil
}

// modulesDigest is modulesDigest of portal/src/changes/rollback.ts.
func (b Bundle) modulesDigest() string {
	digests := make([]string, len(b.Modules))
	for i, m := range b.Modules {
		digests[i] = sha256hex.Sum([]byte(m["name"] + "\n" + m["module"]))
	}
	slices.Sort(digests)
	return sha256hex.Sum([]byte(strings.Join(digests, "")))
}

// Bundle returns the application that was in force after a transaction.
func (x *Index) Bundle(ctx context.Context, at synod.SeqNo) (Bundle, error) {
	b := Bundle{Modules: []map[string]string{}}
	b.Metadata.Endpoints = map[string]map[string]json.RawMessage{}
	modules, err := x.rows(ctx, Query{Table: tables.Modules, At: at}, whole, whole)
	if err != nil {
		return b, err
	}
	for _, m := range modules {
		b.Modules = append(b.Modules, map[string]string{"name": strings.TrimPrefix(string(m.Key), "/"), "module": string(m.Value)})
	}
	endpoints, err := x.rows(ctx, Query{Table: tables.Endpoints, At: at}, whole, whole)
	if err != nil {
		return b, err
	}
	for _, e := range endpoints {
		method, path, _ := strings.Cut(string(e.Key), " ")
		if b.Metadata.Endpoints[path] == nil {
			b.Metadata.Endpoints[path] = map[string]json.RawMessage{}
		}
		if b.Metadata.Endpoints[path][strings.ToLower(method)], err = asProposed(e.Value); err != nil {
			return b, fmt.Errorf("endpoint %q: %w", e.Key, err)
		}
	}
	return b, nil
}

// asProposed removes the slash that the action has put before the name of an endpoint's module.
func asProposed(endpoint []byte) (json.RawMessage, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(endpoint, &fields); err != nil {
		return nil, err
	}
	if name, ok := strings.CutPrefix(string(fields["js_module"]), `"/`); ok {
		fields["js_module"] = json.RawMessage(`"` + name)
	}
	return json.Marshal(fields)
}
