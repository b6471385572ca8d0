package removal

import (
	"encoding/json"
	"slices"
	"strings"

	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest/snp"
	"synod/internal/store/tables"
)

const (
	removeMember = "remove_member"
	removeUser   = "remove_user"

	// Constitutions define these tables.
	releases      = tables.GovPrefix + "synod.releases"
	ledgerIssuers = tables.GovPrefix + "synod.ledger_issuers"
)

// table has rows by their keys.
type table = map[string][]byte

// kind describes an action that takes something away.
type kind struct {
	what  string
	table string
	key   string // the argument with the row's key; "" if the action is about the whole table
	adds  string // the action that gives it back
	// holds is nil if the removal holds as long as the row is absent.
	holds func(majority.Action, table) bool
}

var kinds = map[string]kind{
	removeMember:              {"", tables.MemberCerts, "member_id", "", nil},
	removeUser:                {"", tables.UserCerts, "user_id", "", nil},
	"remove_jwt_issuer":       {"the removal of the token issuer", tables.JWTIssuers, "issuer", "set_jwt_issuer", nil},
	"set_ledger_token_issuer": {"the removal of the ledger's token issuer", ledgerIssuers, "issuer", "", nil},
	"remove_ca_cert_bundle":   {"the removal of the CA bundle", tables.CACertBundles, "name", "set_ca_cert_bundle", nil},
	"remove_seat":             {"the removal of the seat", tables.Seats, "seat", "set_seat", nil},
	"withdraw_release":        {"the withdrawal of release", releases, "release", "approve_release", nil},

	"remove_virtual_measurement":   {"the ban of the measurement", tables.VirtualMeasurements, "measurement", "add_virtual_measurement", nil},
	"remove_snp_measurement":       {"the ban of the measurement", tables.SNPMeasurements, "measurement", "add_snp_measurement", nil},
	"remove_tdx_measurement":       {"the ban of the measurement", tables.TDXMeasurements, "measurement", "add_tdx_measurement", nil},
	"remove_azure_cvm_measurement": {"the ban of the measurement", tables.AzureCVMMeasurements, "measurement", "add_azure_cvm_measurement", nil},
	"remove_virtual_host_data":     {"the ban of the host data", tables.VirtualHostData, "host_data", "add_virtual_host_data", nil},
	"remove_snp_host_data":         {"the ban of the host data", tables.SNPHostData, "host_data", "add_snp_host_data", nil},
	"remove_tdx_host_data":         {"the ban of the host data", tables.TDXHostData, "host_data", "add_tdx_host_data", nil},
	"remove_azure_cvm_host_data":   {"the ban of the host data", tables.AzureCVMHostData, "host_data", "add_azure_cvm_host_data", nil},
	"remove_snp_uvm_endorsement":   {"the ban of machine images endorsed by", tables.SNPUVMEndorsements, "did", "add_snp_uvm_endorsement", lacksFeed},
	"remove_node_join_policy":      {"the removal of the script that admits code", tables.NodeJoinPolicy, "", "set_node_join_policy", isEmpty},

	"remove_snp_minimum_tcb_version":  {"the ban of CPU", tables.SNPTCBVersions, "cpuid", "", nil},
	"set_snp_minimum_tcb_version":     {"the ban of older firmware of CPU", tables.SNPTCBVersions, "cpuid", "", demandsFirmware},
	"set_snp_minimum_tcb_version_hex": {"the ban of older firmware of CPU", tables.SNPTCBVersions, "cpuid", "", demandsFirmware},
	"set_snp_chips":                   {"the ban of chips", tables.SNPChips, "", "", hasNoOtherChip},
	"set_snp_platform_flags":          {"the ban of machines with other platform flags", tables.SNPPlatformFlags, "", "", demandsFlags},
	"set_tdx_minimum_tcb_evaluation":  {"the ban of Intel's older TCB evaluations", tables.TDXMinimumTCB, "", "", demandsEvaluation},
	"remove_tdx_grace_period":         {"the removal of the grace period for Intel TDX", tables.TDXGracePeriod, "", "set_tdx_grace_period", isEmpty},
}

// removes is false for the arguments with which an action gives something back.
func removes(a majority.Action) bool {
	switch a.Name {
	case "set_snp_chips":
		return len(argument[[]string](a, "chip_ids")) > 0
	case "set_snp_platform_flags":
		return len(argument[map[string]bool](a, "flags")) > 0
	case "set_ledger_token_issuer":
		return len(argument[[]string](a, "audiences")) == 0
	}
	return kinds[a.Name].table != ""
}

// subject is the thing that an action removes or adds.
type subject struct{ table, key, feed string }

// subjectOf returns the zero value for all other actions.
func subjectOf(a majority.Action) subject {
	k := kinds[a.Name]
	for _, other := range kinds {
		if other.adds != "" && other.adds == a.Name {
			k = other
		}
	}
	s := subject{table: k.table}
	switch {
	case k.table == tables.SNPUVMEndorsements:
		s.key, s.feed = text(a, k.key), text(a, "feed")
	case (k.key == "measurement" || k.key == "host_data") && k.table != tables.VirtualMeasurements:
		s.key = strings.ToLower(text(a, k.key))
	case k.key != "":
		s.key = text(a, k.key)
	}
	return s
}

func isEmpty(_ majority.Action, rows table) bool { return len(rows) == 0 }

func lacksFeed(a majority.Action, rows table) bool {
	return decoded[map[string]any](rows[text(a, "did")])[text(a, "feed")] == nil
}

// hasNoOtherChip is false for an empty table, which admits all chips.
func hasNoOtherChip(a majority.Action, rows table) bool {
	allowed := argument[[]string](a, "chip_ids")
	for chip := range rows {
		if !slices.ContainsFunc(allowed, func(id string) bool { return strings.EqualFold(id, chip) }) {
			return false
		}
	}
	return len(rows) > 0
}

func demandsFlags(a majority.Action, rows table) bool {
	for flag, value := range argument[map[string]bool](a, "flags") {
		if decoded[any](rows[flag]) != value {
			return false
		}
	}
	return true
}

func demandsEvaluation(a majority.Action, rows table) bool {
	return decoded[float64](rows[string(tables.UnitKey())]) >= argument[float64](a, "number")
}

// demandsFirmware is true without a row, because no firmware of that CPU is admitted then.
func demandsFirmware(a majority.Action, rows table) bool {
	row, has := rows[text(a, "cpuid")]
	if !has {
		return true
	}
	least := argument[map[string]any](a, "tcb_version")
	parsed, err := snp.ParseMinimumTCB(text(a, "cpuid"), text(a, "tcb_version"))
	if err == nil {
		least = decoded[map[string]any](encoded(parsed))
	}
	present := decoded[map[string]any](row)
	for part, value := range least {
		decided, _ := value.(float64) // one part is the text of all others
		demanded, _ := present[part].(float64)
		if demanded < decided {
			return false
		}
	}
	return true
}

func text(a majority.Action, name string) string {
	value, _ := a.Args[name].(string)
	return value
}

// argument returns the zero value for one of another type.
func argument[T any](a majority.Action, name string) T { return decoded[T](encoded(a.Args[name])) }

func decoded[T any](text []byte) (value T) {
	_ = json.Unmarshal(text, &value)
	return value
}

func encoded(value any) []byte {
	text, _ := json.Marshal(value) // it has only what JSON can have
	return text
}
