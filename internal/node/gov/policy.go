package gov

import (
	"encoding/json"
	"fmt"

	"synod/app"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/store/tables"
)

// joinPolicyJSON is the join policy in the API's format.
type joinPolicyJSON struct {
	AzureCVM       *attest.CodePolicy `json:"azureCvm,omitzero"`
	NodeJoinPolicy *string            `json:"nodeJoinPolicy,omitzero"`
	SGX            sgxJSON            `json:"sgx"`
	SNP            attest.SNPPolicy   `json:"snp"`
	TDX            *attest.TDXPolicy  `json:"tdx,omitzero"`
	Virtual        attest.CodePolicy  `json:"virtual"`
}

// sgxJSON is the policy of a platform that only old ledgers have.
type sgxJSON struct {
	Measurements []string `json:"measurements"`
}

// joinPolicy returns, for each platform, the evidence that a node needs to join (CCF:
// src/node/gov/handlers/service_state.h).
func (g *gov) joinPolicy(c *app.Context) error {
	policy, err := JoinPolicy(c.Tx())
	if err != nil {
		return errTable(err)
	}
	p := policyReader{tx: c.Tx()}
	sgx := sgxJSON{Measurements: p.measurements(tables.NodeCodeIDs)}
	if p.err != nil {
		return errTable(p.err)
	}
	response := joinPolicyJSON{SGX: sgx, Virtual: policy.Virtual, SNP: policy.SNP}
	// CCF does not have these platforms, so a service without their rows responds as CCF does.
	if t := policy.TDX; len(t.HostData)+len(t.Measurements) > 0 || t.MinimumEvaluation > 0 || t.GracePeriod != nil {
		response.TDX = &t
	}
	if a := policy.AzureCVM; len(a.HostData)+len(a.Measurements) > 0 {
		response.AzureCVM = &a
	}
	if script, ok := c.Tx().Get(tables.NodeJoinPolicy, tables.UnitKey()); ok {
		response.NodeJoinPolicy = new(string(script)) // without it, clients would take the lists as complete
	}
	return c.JSON(response)
}

// JoinPolicy reads the service's join policy. If the error is not nil, the policy lacks the rows
// that cannot be read, and admits no more than it would with them.
func JoinPolicy(tx tables.Reader) (*attest.Policy, error) {
	p := policyReader{tx: tx}
	policy := &attest.Policy{
		Virtual: attest.CodePolicy{HostData: []string{}, Measurements: p.measurements(tables.VirtualMeasurements)},
		SNP: attest.SNPPolicy{
			HostData:        rows[string](&p, tables.SNPHostData),
			Measurements:    p.measurements(tables.SNPMeasurements),
			TCBVersions:     rows[snp.MinimumTCB](&p, tables.SNPTCBVersions),
			UVMEndorsements: rows[map[string]attest.UVMMinimum](&p, tables.SNPUVMEndorsements),
		},
	}
	policy.AzureCVM.HostData, policy.AzureCVM.Measurements = p.measurements(tables.AzureCVMHostData), p.measurements(tables.AzureCVMMeasurements)
	policy.TDX.HostData, policy.TDX.Measurements = p.measurements(tables.TDXHostData), p.measurements(tables.TDXMeasurements)
	policy.TDX.MinimumEvaluation = rows[uint32](&p, tables.TDXMinimumTCB)[string(tables.UnitKey())]
	policy.TDX.GracePeriod = rows[*tdx.GracePeriod](&p, tables.TDXGracePeriod)[string(tables.UnitKey())]
	tx.ForEach(tables.VirtualHostData, func(key, _ []byte) bool {
		policy.Virtual.HostData = append(policy.Virtual.HostData, string(key))
		return true
	})
	// These two tables restrict. So each row counts, also one that cannot be read.
	tx.ForEach(tables.SNPChips, func(key, _ []byte) bool {
		policy.SNP.Chips = append(policy.SNP.Chips, string(key))
		return true
	})
	policy.SNP.PlatformFlags = map[string]bool{}
	tx.ForEach(tables.SNPPlatformFlags, func(key, value []byte) bool {
		name, text := string(key), string(value)
		if text != "true" && text != "false" {
			name += ", which is neither true nor false" // no report has this flag
		}
		policy.SNP.PlatformFlags[name] = text == "true"
		return true
	})
	return policy, p.err
}

// policyReader reads several tables and keeps the first error.
type policyReader struct {
	tx  tables.Reader
	err error
}

// eachRow calls visit for the rows of a table that can be read. Members can write others, and
// those must not keep all nodes out.
func eachRow[T any](p *policyReader, table string, visit func(key string, v T)) {
	p.tx.ForEach(table, func(key, value []byte) bool {
		var v T
		if err := json.Unmarshal(value, &v); err == nil {
			visit(string(key), v)
		} else if p.err == nil {
			p.err = fmt.Errorf("table %s key %q: %w", table, key, err)
		}
		return true
	})
}

// measurements returns the keys whose value allows them to join.
func (p *policyReader) measurements(table string) []string {
	list := []string{}
	eachRow(p, table, func(key, status string) {
		if status == tables.AllowedToJoin {
			list = append(list, key)
		}
	})
	return list
}

// rows returns the readable rows of a table by key.
func rows[T any](p *policyReader, table string) map[string]T {
	all := map[string]T{}
	eachRow(p, table, func(key string, v T) { all[key] = v })
	return all
}
