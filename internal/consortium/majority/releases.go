package majority

import (
	"slices"
	"strconv"
	"strings"

	"synod/internal/store/tables"
)

// releases is the table of constitutions/managed/releases.js.
const releases = tables.GovPrefix + "synod.releases"

// partsOfRelease returns the actions that constitutions/managed/releases.js runs.
func partsOfRelease(allow object) []Action {
	var parts []Action
	for kind, list := range allow {
		for _, item := range asList(list) {
			code, _ := item.(string)
			words := append(strings.Split(code, " "), "", "")
			switch kind {
			case "snp_uvm_endorsement":
				parts = append(parts, Action{"add_" + kind, object{"did": words[0], "feed": words[1], "svn": words[2]}})
			case "snp_minimum_tcb":
				parts = append(parts, Action{"set_snp_minimum_tcb_version_hex", object{"cpuid": words[0], "tcb_version": words[1]}})
			case "tdx_minimum_tcb_evaluation":
				number, _ := strconv.ParseFloat(code, 64) // no minimum is 0
				parts = append(parts, Action{"set_" + kind, object{"number": number}})
			default:
				parts = append(parts, Action{"add_" + kind, object{"host_data": code, "measurement": code}})
			}
		}
	}
	return parts
}

// partsOfWithdrawal returns the removals of a release's code, unless another release has that code too.
func partsOfWithdrawal(release any, rows Rows) []Action {
	var own, others []Action
	for name, row := range rows[releases] {
		removals := removalsOf(partsOfRelease(asObject(asObject(parse(row))["allow"])))
		if release == name {
			own = removals
		} else {
			others = append(others, removals...)
		}
	}
	return slices.DeleteFunc(own, func(a Action) bool {
		return slices.ContainsFunc(others, func(other Action) bool { return same(a, other) })
	})
}

// WithdrawsUnknown reports whether an action withdraws a release that the rows of the settings lack. They may be nil.
func (a Action) WithdrawsUnknown(settings Rows) bool {
	name, _ := a.Args["release"].(string)
	return a.Name == "withdraw_release" && !settings.Has(releases, []byte(name))
}

// removalsOf leaves out the minimum versions of firmware, which are never removed.
func removalsOf(parts []Action) []Action {
	var removals []Action
	for _, part := range parts {
		kind, adds := strings.CutPrefix(part.Name, "add_")
		if adds {
			delete(part.Args, "svn")
			removals = append(removals, Action{"remove_" + kind, part.Args})
		}
	}
	return removals
}
