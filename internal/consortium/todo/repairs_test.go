package todo

import (
	"strings"
	"testing"

	"synod/internal/consortium/majority"
	"synod/internal/consortium/removal"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

func proposalOf(actions ...string) []byte {
	return []byte(`{"actions":[` + strings.Join(actions, ",") + `]}`)
}

func TestUndoneRemovalsAreTasks(t *testing.T) {
	const (
		member = `{"name":"remove_member","args":{"member_id":"x"}}`
		issuer = `{"name":"remove_jwt_issuer","args":{"issuer":"i"}}`
		chips  = `{"name":"set_snp_chips","args":{"chip_ids":["AA"]}}`
		tcb    = `{"name":"set_snp_minimum_tcb_version","args":{"cpuid":"c","tcb_version":{"snp":9}}}`
		sign   = "trust sign"
	)
	has := func(table, key, value string) majority.Rows { return majority.Rows{table: {key: []byte(value)}} }
	create := func(rest string) string { return "proposal create --action " + rest + " --vote; " + sign }
	for name, test := range map[string]struct {
		decided []string
		rows    majority.Rows
		want    string
	}{
		"member":         {[]string{member}, has(tables.MemberCerts, "x", ""), "member remove x"},
		"member gone":    {[]string{member}, nil, sign},
		"issuer":         {[]string{issuer}, has(tables.JWTIssuers, "i", ""), create("remove_jwt_issuer --arg issuer=i")},
		"issuer again":   {[]string{issuer, `{"name":"set_jwt_issuer","args":{"issuer":"i"}}`}, has(tables.JWTIssuers, "i", ""), sign},
		"seat":           {[]string{`{"name":"remove_seat","args":{"seat":"7"}}`}, has(tables.Seats, "7", ""), create(`remove_seat --arg 'seat="7"'`)},
		"all chips":      {[]string{chips}, nil, create(`set_snp_chips --arg 'chip_ids=["AA"]'`)},
		"same chips":     {[]string{chips}, has(tables.SNPChips, "aa", ""), sign},
		"any chip again": {[]string{chips, `{"name":"set_snp_chips","args":{"chip_ids":"any"}}`}, nil, sign},
		"older firmware": {[]string{tcb}, has(tables.SNPTCBVersions, "c", `{"snp":8}`), create(`set_snp_minimum_tcb_version --arg cpuid=c --arg 'tcb_version={"snp":9}'`)},
		"newer firmware": {[]string{tcb}, has(tables.SNPTCBVersions, "c", `{"snp":10}`), sign},
	} {
		in := &Input{
			Status: tables.ServiceOpen, Members: []Member{{ID: "a", Key: "a", IsRecordBehind: true}},
			Electorate: &tally.Electorate{Rules: rules.Rules{Voting: rules.Default}, Members: []tally.Member{{ID: "a", Active: true}}},
			Signatures: &signing.Status{Members: members("a")},
		}
		for _, r := range removal.Of(proposalOf(test.decided...)) {
			if !r.Holds(test.rows) {
				in.Undone = append(in.Undone, r)
			}
		}
		var got []string
		for _, task := range List(in) {
			got = append(got, task.Command)
		}
		if strings.Join(got, "; ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
