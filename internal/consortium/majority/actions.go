package majority

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// object is decoded JSON. A struct would also match other spellings of a field, which a constitution ignores.
type object = map[string]any

// Action is one action of a signed text.
type Action struct {
	Name string         `json:"name"`
	Args map[string]any `json:"args,omitempty"`
}

// names reports whether an action's arguments name a changed row.
type names func(args object, c change) bool

// shipped has all actions that ship with Synod, with the rows of the rules that each names, by table.
// Without the tables, the certificate in set_user could become a member's.
var shipped = map[string]map[string]names{
	"set_constitution": {tables.Constitution: valueIs("constitution")},

	"set_member":      {tables.MemberCerts: namesMember, tables.MemberEncryptionKeys: namesMember, tables.Members: namesMember},
	"remove_member":   {tables.MemberCerts: deletes("member_id"), tables.MemberEncryptionKeys: deletes("member_id"), tables.Members: deletes("member_id")},
	"set_member_data": {tables.Members: namesMemberData},

	"set_js_app":             {tables.Modules: namesModule, tables.Endpoints: namesEndpoint},
	"remove_js_app":          {tables.Modules: isDeletion, tables.Endpoints: isDeletion},
	"set_js_runtime_options": {tables.JSRuntime: func(args object, c change) bool { return same(withoutEmpty(args), parse(c.Value)) }},

	"add_virtual_host_data":     {tables.VirtualHostData: keyIs("host_data")},
	"add_virtual_measurement":   {tables.VirtualMeasurements: keyIs("measurement")},
	"add_snp_host_data":         {tables.SNPHostData: keyIs("host_data")},
	"add_snp_measurement":       {tables.SNPMeasurements: keyIs("measurement")},
	"add_tdx_host_data":         {tables.TDXHostData: keyIs("host_data")},
	"add_tdx_measurement":       {tables.TDXMeasurements: keyIs("measurement")},
	"add_azure_cvm_host_data":   {tables.AzureCVMHostData: keyIs("host_data")},
	"add_azure_cvm_measurement": {tables.AzureCVMMeasurements: keyIs("measurement")},

	"add_snp_uvm_endorsement":         {tables.SNPUVMEndorsements: namesEndorsement},
	"remove_snp_uvm_endorsement":      {tables.SNPUVMEndorsements: addsNoFeed},
	"withdraw_release":                {tables.SNPUVMEndorsements: addsNoFeed},
	"set_snp_minimum_tcb_version":     {tables.SNPTCBVersions: namesTCB},
	"set_snp_minimum_tcb_version_hex": {tables.SNPTCBVersions: namesTCB},
	"remove_snp_minimum_tcb_version":  {tables.SNPTCBVersions: deletes("cpuid")},
	"set_snp_chips":                   {tables.SNPChips: namesChips},
	"set_snp_platform_flags":          {tables.SNPPlatformFlags: namesFlags},
	"set_tdx_minimum_tcb_evaluation":  {tables.TDXMinimumTCB: valueIs("number")},
	"set_tdx_grace_period":            {tables.TDXGracePeriod: namesGracePeriod},
	"set_node_join_policy":            {tables.NodeJoinPolicy: func(args object, c change) bool { return args["policy"] == string(c.Value) }},
	"remove_node_join_policy":         {tables.NodeJoinPolicy: isDeletion},

	"remove_virtual_host_data":     {tables.VirtualHostData: isDeletion},
	"remove_virtual_measurement":   {tables.VirtualMeasurements: isDeletion},
	"remove_snp_host_data":         {tables.SNPHostData: isDeletion},
	"remove_snp_measurement":       {tables.SNPMeasurements: isDeletion},
	"remove_tdx_host_data":         {tables.TDXHostData: isDeletion},
	"remove_tdx_measurement":       {tables.TDXMeasurements: isDeletion},
	"remove_tdx_grace_period":      {tables.TDXGracePeriod: isDeletion},
	"remove_azure_cvm_host_data":   {tables.AzureCVMHostData: isDeletion},
	"remove_azure_cvm_measurement": {tables.AzureCVMMeasurements: isDeletion},

	"set_seat": {tables.Seats: namesSeat},

	// The rest writes no table that a Judge reads, or none that this package can tell from the arguments.
	"set_user": nil, "remove_user": nil, "set_user_data": nil, "set_ca_cert_bundle": nil, "remove_ca_cert_bundle": nil, "set_jwt_issuer": nil, "remove_jwt_issuer": nil,
	"set_recovery_threshold": nil, "set_service_configuration": nil, "set_sealed_resume": nil, "set_ledger_signatures": nil, "set_bound_shares": nil,
	"set_retention": nil, "set_lasting_root": nil, "remove_lasting_root": nil, "remove_seat": nil, "approve_release": nil,
	"add_node_code": nil, "remove_node_code": nil, "transition_service_to_open": nil, "assert_service_identity": nil, "set_service_certificate_validity": nil,
	"trigger_ledger_rekey": nil, "trigger_recovery_shares_refresh": nil, "trigger_ledger_chunk": nil, "trigger_snapshot": nil, "trigger_acme_refresh": nil,
	"refresh_js_app_bytecode_cache": nil, "set_role_definition": nil, "set_jwt_public_signing_keys": nil,
	"set_node_data": nil, "transition_node_to_trusted": nil, "remove_node": nil, "set_node_certificate_validity": nil, "set_all_nodes_certificate_validity": nil,
	"install_sample_application": nil, "vacate_seat": nil, "fill_seat": nil, "set_ledger_type": nil, "set_ledger_user": nil, "set_ledger_token_issuer": nil,
}

// IsCustom reports whether an action is a service's own, so that nothing here knows what it does.
func IsCustom(name string) bool {
	_, known := shipped[name]
	return !known
}

func (a Action) isCustom() bool { return IsCustom(a.Name) }

// ActionsOf returns the actions of a proposal, each followed by those that it runs. It needs the rows
// of the settings to find the parts of withdraw_release, and they may be nil.
func ActionsOf(text []byte, rows Rows) []Action {
	proposed, _ := tables.ProposedActions(text) // a constitution may define another format, which names nothing
	var all []Action
	for _, p := range proposed {
		a := Action{p.Name, asObject(parse(p.Args))}
		all = append(all, a)
		switch a.Name {
		case "approve_release":
			all = append(all, partsOfRelease(asObject(a.Args["allow"]))...)
		case "withdraw_release":
			all = append(all, partsOfWithdrawal(a.Args["release"], rows)...)
		}
	}
	return all
}

// repeatsField reports whether a node could read another value from a row than this package does. A module is only text.
func (c change) repeatsField() bool {
	return c.Map != tables.Modules && textfile.Unique(c.Value) != nil
}

func (c change) isNamedBy(a Action) bool {
	if a.isCustom() {
		return c.appearsIn(textsOf(a.Args))
	}
	named := shipped[a.Name][c.Map]
	return named != nil && named(a.Args, c)
}

// appearsIn is for a service's own action, of which nothing is known but its arguments.
func (c change) appearsIn(texts []string) bool {
	isKey := func(text string) bool { return strings.EqualFold(text, string(c.Key)) || isCertificateOf(text, c.Key) }
	switch c.Map {
	case tables.Constitution:
		return slices.ContainsFunc(texts, func(text string) bool { return parse(c.Value) == text })
	case tables.Seats:
		return slices.Contains(texts, string(hostOf(c)))
	case tables.MemberCerts, tables.MemberEncryptionKeys, tables.Modules, tables.NodeJoinPolicy:
		if !c.Deleted {
			return slices.Contains(texts, string(c.Value))
		}
	}
	return slices.ContainsFunc(texts, isKey)
}

func isDeletion(_ object, c change) bool { return c.Deleted }

func deletes(field string) names {
	return func(args object, c change) bool { return c.Deleted && args[field] == string(c.Key) }
}

func keyIs(field string) names {
	return func(args object, c change) bool {
		text, ok := args[field].(string)
		return ok && strings.EqualFold(text, string(c.Key))
	}
}

func valueIs(field string) names {
	return func(args object, c change) bool {
		return !c.Deleted && args[field] != nil && same(args[field], parse(c.Value))
	}
}

func isCertificateOf(text any, id []byte) bool {
	pem, _ := text.(string)
	cert, err := identity.ParseCertPEM([]byte(pem))
	return err == nil && string(identity.MemberIDOf(cert.Raw)) == string(id)
}

func namesMember(args object, c change) bool {
	args = withoutEmpty(args)
	switch {
	case !isCertificateOf(args["cert"], c.Key):
		return false
	case c.Deleted:
		return c.Map == tables.MemberEncryptionKeys && args["encryption_pub_key"] == nil
	case c.Map == tables.MemberCerts:
		return args["cert"] == string(c.Value)
	case c.Map == tables.MemberEncryptionKeys:
		return args["encryption_pub_key"] == string(c.Value)
	}
	info := asObject(parse(c.Value))
	others := maps.Clone(info)
	maps.DeleteFunc(others, func(name string, _ any) bool { return plainName.MatchString(name) })
	return len(others) == 0 && same(info["recovery_role"], args["recovery_role"]) && isSameData(info, args)
}

func namesSeat(args object, c change) bool {
	return args["seat"] == string(c.Key) && same(object{"host_id": args["host_id"]}, parse(c.Value))
}

func namesMemberData(args object, c change) bool {
	return args["member_id"] == string(c.Key) && c.changesOnly("member_data") && isSameData(asObject(parse(c.Value)), args)
}

// isSameData allows what the managed constitution adds to an operator's data.
func isSameData(info, args object) bool {
	has, wants := asObject(info["member_data"]), asObject(args["member_data"])
	const hidden = "hidden_from_applications"
	if has[hidden] == true && wants[hidden] == nil {
		delete(has, hidden)
	}
	return maps.EqualFunc(has, wants, same)
}

// onlyActivates reports whether a change of a member's row is its activation.
func (c change) onlyActivates() bool {
	return c.changesOnly("status") && asObject(parse(c.Value))["status"] == string(tables.MemberActive)
}

func (c change) changesOnly(field string) bool {
	was, is := asObject(parse(c.old)), asObject(parse(c.Value))
	delete(was, field)
	delete(is, field)
	return c.old != nil && !c.Deleted && same(withoutEmpty(was), withoutEmpty(is))
}

func namesModule(args object, c change) bool {
	return c.Deleted || slices.ContainsFunc(asList(asObject(args["bundle"])["modules"]), func(item any) bool {
		name, _ := asObject(item)["name"].(string)
		return "/"+name == string(c.Key) && asObject(item)["module"] == string(c.Value)
	})
}

// namesEndpoint compares all fields, because one of them says who may call the endpoint.
func namesEndpoint(args object, c change) bool {
	method, url, _ := bytes.Cut(c.Key, []byte(" "))
	endpoints := asObject(asObject(asObject(args["bundle"])["metadata"])["endpoints"])
	for name, fields := range asObject(endpoints[string(url)]) {
		wants := withoutEmpty(asObject(fields))
		module, _ := wants["js_module"].(string)
		wants["js_module"] = "/" + module
		if wants["forwarding_required"] == nil {
			wants["forwarding_required"] = "always"
		}
		if strings.EqualFold(name, string(method)) && same(wants, withoutEmpty(asObject(parse(c.Value)))) {
			return true
		}
	}
	return c.Deleted
}

// changedFeeds returns the feeds that a row of endorsements has gained or changed.
func changedFeeds(c change) object {
	was, is := asObject(parse(c.old)), asObject(parse(c.Value))
	maps.DeleteFunc(is, func(feed string, minimum any) bool { return same(was[feed], minimum) })
	return is
}

// parts returns a change for each feed that a row of endorsements has gained, because an action names only one.
func (c change) parts() []change {
	if c.Map != tables.SNPUVMEndorsements || len(changedFeeds(c)) < 2 {
		return []change{c}
	}
	var parts []change
	for feed, minimum := range changedFeeds(c) {
		part := c
		part.Value, _ = json.Marshal(object{feed: minimum}) // it is decoded JSON
		parts = append(parts, part)
	}
	return parts
}

func addsNoFeed(_ object, c change) bool { return len(changedFeeds(c)) == 0 }

func namesEndorsement(args object, c change) bool {
	feed, _ := args["feed"].(string)
	return args["did"] == string(c.Key) && same(changedFeeds(c), object{feed: object{"svn": args["svn"]}})
}

func namesTCB(args object, c change) bool {
	wants := args["tcb_version"]
	digits, isHex := wants.(string)
	if isHex {
		minimum, err := snp.ParseMinimumTCB(string(c.Key), digits)
		if err != nil {
			return false
		}
		text, _ := json.Marshal(minimum) // it has only numbers and a text
		wants = parse(text)
	}
	return args["cpuid"] == string(c.Key) && !c.Deleted && same(wants, parse(c.Value))
}

// namesChips compares the whole table, because fewer rows can admit more. So does namesFlags.
func namesChips(args object, c change) bool {
	wants := map[string]bool{}
	for _, chip := range textsOf(asList(args["chip_ids"])) {
		wants[strings.ToLower(chip)] = true
	}
	return maps.EqualFunc(wants, c.rows[c.Map], func(bool, []byte) bool { return true })
}

func namesFlags(args object, c change) bool {
	return maps.EqualFunc(asObject(args["flags"]), c.rows[c.Map], func(wants any, row []byte) bool { return same(wants, parse(row)) })
}

func namesGracePeriod(args object, c change) bool {
	return same(object{"tcbDate": args["tcb_date"], "until": args["until"]}, parse(c.Value))
}

// parse returns nil for what is no JSON.
func parse(text []byte) (value any) {
	_ = json.Unmarshal(text, &value)
	return value
}

func asObject(value any) object {
	fields, _ := value.(object)
	return fields
}

func asList(value any) []any {
	list, _ := value.([]any)
	return list
}

func same(a, b any) bool { return reflect.DeepEqual(a, b) }

// plainName matches the names that a node cannot take for another spelling of a field.
var plainName = regexp.MustCompile(`^[a-z0-9_]*$`)

// withoutEmpty returns a copy without the fields that a constitution takes as not given.
func withoutEmpty(fields object) object {
	given := object{}
	for name, value := range fields {
		if (value != nil && value != "") || !plainName.MatchString(name) {
			given[name] = value
		}
	}
	return given
}

// textsOf returns all strings in a value.
func textsOf(value any) []string {
	text, isText := value.(string)
	if isText {
		return []string{text}
	}
	var texts []string
	for _, item := range slices.AppendSeq(slices.Clone(asList(value)), maps.Values(asObject(value))) {
		texts = append(texts, textsOf(item)...)
	}
	return texts
}
