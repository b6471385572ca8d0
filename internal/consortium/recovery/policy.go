package recovery

import (
	"encoding/json"
	"slices"
	"strings"

	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
)

// edit is what an action does to a join policy.
type edit func(p *attest.Policy, a arguments)

// edits has the shipped actions that decide which hardware may join. A member's own ban must bind it before any node has
// carried it out, so this repeats constitutions/default/actions.js. A test compares the two.
var edits = map[string]edit{
	"add_snp_measurement":          func(p *attest.Policy, a arguments) { add(&p.SNP.Measurements, a.Measurement) },
	"remove_snp_measurement":       func(p *attest.Policy, a arguments) { remove(&p.SNP.Measurements, a.Measurement) },
	"add_tdx_measurement":          func(p *attest.Policy, a arguments) { add(&p.TDX.Measurements, a.Measurement) },
	"remove_tdx_measurement":       func(p *attest.Policy, a arguments) { remove(&p.TDX.Measurements, a.Measurement) },
	"add_tdx_host_data":            func(p *attest.Policy, a arguments) { add(&p.TDX.HostData, a.HostData) },
	"remove_tdx_host_data":         func(p *attest.Policy, a arguments) { remove(&p.TDX.HostData, a.HostData) },
	"add_azure_cvm_measurement":    func(p *attest.Policy, a arguments) { add(&p.AzureCVM.Measurements, a.Measurement) },
	"remove_azure_cvm_measurement": func(p *attest.Policy, a arguments) { remove(&p.AzureCVM.Measurements, a.Measurement) },
	"add_azure_cvm_host_data":      func(p *attest.Policy, a arguments) { add(&p.AzureCVM.HostData, a.HostData) },
	"remove_azure_cvm_host_data":   func(p *attest.Policy, a arguments) { remove(&p.AzureCVM.HostData, a.HostData) },
	"add_snp_host_data":            func(p *attest.Policy, a arguments) { put(&p.SNP.HostData, strings.ToLower(a.HostData), "") },
	"remove_snp_host_data":         func(p *attest.Policy, a arguments) { delete(p.SNP.HostData, strings.ToLower(a.HostData)) },

	"add_snp_uvm_endorsement":    addEndorsement,
	"remove_snp_uvm_endorsement": func(p *attest.Policy, a arguments) { delete(p.SNP.UVMEndorsements[a.DID], a.Feed) },

	"set_snp_minimum_tcb_version":     setMinimumTCB,
	"set_snp_minimum_tcb_version_hex": setMinimumTCB,
	"remove_snp_minimum_tcb_version":  func(p *attest.Policy, a arguments) { delete(p.SNP.TCBVersions, a.CPUID) },
	"set_snp_chips":                   setChips,
	"set_snp_platform_flags":          func(p *attest.Policy, a arguments) { p.SNP.PlatformFlags = a.Flags },

	"set_tdx_minimum_tcb_evaluation": func(p *attest.Policy, a arguments) { p.TDX.MinimumEvaluation = a.Number },
	"set_tdx_grace_period": func(p *attest.Policy, a arguments) {
		p.TDX.GracePeriod = &tdx.GracePeriod{TCBDate: a.TCBDate, Until: a.Until}
	},
	"remove_tdx_grace_period": func(p *attest.Policy, _ arguments) { p.TDX.GracePeriod = nil },
}

// arguments has those of all edits.
type arguments struct {
	Measurement, HostData, DID, Feed, SVN, CPUID, TCBDate, Until string

	TCB    json.RawMessage
	Chips  []string // none for "any"
	Flags  map[string]bool
	Number uint32
}

// argumentsOf reads each by its exact name, as a constitution does. One of another type stays empty.
func argumentsOf(action majority.Action) arguments {
	var a arguments
	for name, into := range map[string]any{
		"measurement": &a.Measurement, "host_data": &a.HostData, "did": &a.DID, "feed": &a.Feed, "svn": &a.SVN, "cpuid": &a.CPUID,
		"tcb_date": &a.TCBDate, "until": &a.Until, "tcb_version": &a.TCB, "chip_ids": &a.Chips, "flags": &a.Flags, "number": &a.Number,
	} {
		text, _ := json.Marshal(action.Args[name]) // it is decoded JSON
		_ = json.Unmarshal(text, into)
	}
	return a
}

func changesJoinPolicy(actions []majority.Action) bool {
	return slices.ContainsFunc(actions, func(a majority.Action) bool { return edits[a.Name] != nil })
}

// MayBan is false for a vote that only allows code, or that has nothing to do with machines.
func (v Vote) MayBan() bool {
	narrows := func(a majority.Action) bool {
		kind, adds := strings.CutPrefix(a.Name, "add_")
		_, isOfCode := codeIn(&attest.Policy{})[kind]
		return edits[a.Name] != nil && (!adds || !isOfCode)
	}
	return v.Unread || slices.ContainsFunc(v.Changes, narrows) || len(v.WithoutKnownActions().Actions) > 0
}

// policyAfter returns a copy of a join policy, as some actions leave it. before may be nil.
func policyAfter(before *attest.Policy, actions []majority.Action) *attest.Policy {
	after := &attest.Policy{}
	text, _ := json.Marshal(before) // it is a node's response
	_ = json.Unmarshal(text, after)
	for _, action := range actions {
		change := edits[action.Name]
		if change != nil {
			change(after, argumentsOf(action))
		}
	}
	return after
}

func add(list *[]string, digest string) { *list = appendNew(*list, strings.ToLower(digest)) }

func remove(list *[]string, digest string) {
	*list = slices.DeleteFunc(*list, func(listed string) bool { return strings.EqualFold(listed, digest) })
}

func put[V any](rows *map[string]V, key string, value V) {
	if *rows == nil {
		*rows = map[string]V{}
	}
	(*rows)[key] = value
}

func addEndorsement(p *attest.Policy, a arguments) {
	feeds := p.SNP.UVMEndorsements[a.DID]
	put(&feeds, a.Feed, attest.UVMMinimum{SVN: a.SVN})
	put(&p.SNP.UVMEndorsements, a.DID, feeds)
}

func setChips(p *attest.Policy, a arguments) {
	p.SNP.Chips = nil
	for _, chip := range a.Chips {
		add(&p.SNP.Chips, chip)
	}
}

// setMinimumTCB admits no firmware of a CPU whose minimum it cannot read, like a node.
func setMinimumTCB(p *attest.Policy, a arguments) {
	var minimum snp.MinimumTCB
	var digits string
	err := json.Unmarshal(a.TCB, &digits)
	if err == nil {
		minimum, err = snp.ParseMinimumTCB(a.CPUID, digits)
	} else {
		err = json.Unmarshal(a.TCB, &minimum)
	}
	delete(p.SNP.TCBVersions, a.CPUID)
	if err == nil {
		put(&p.SNP.TCBVersions, a.CPUID, minimum)
	}
}
