package config

import (
	"fmt"
	"strings"
)

// foreignKey is a key of some release of CCF that a node drops.
type foreignKey struct {
	in, name string // in: the path of its object, for below
	kind     Kind
	usual    string // a value that asks for what Synod does anyway, or ""
	why      string
}

const (
	eachInterface = "network.rpc_interfaces.*"

	noACME    = "Synod gets no certificates by ACME. Give clients the service certificate"
	noBuffers = "Synod's buffers have fixed limits"
	noMLDSA   = "the service has no ML-DSA identity"
	noDIDKey  = "Synod has no did:key identities. Use certificates"
)

// foreignKeys are dropped before the configuration is read (CCF: the history of
// doc/host_config_schema).
var foreignKeys = []foreignKey{
	{"network", "acme", Lost, "", noACME},
	{eachInterface + ".endorsement", "acme_configuration", Lost, "", noACME},
	{"network", "node_to_node_tls_interface", Ignored, "", "node_to_node_interface always uses TLS"},
	{"consensus", "type", Refused, "CFT", "Synod's consensus tolerates crashes only (CFT). Remove the key to accept this"},
	{
		"command.start.service_configuration", "reconfiguration_type", Refused, "OneTransaction",
		"one transaction trusts a node, which votes when it has caught up. Remove the key to accept this",
	},
	{
		"command.recover", "constitution_files", Refused, "",
		"a recovered service keeps its constitution. Remove the key, and let members propose set_constitution",
	},
	{"", "sealing_recovery", Refused, "", "Synod seals secrets only if members allow it. " +
		"Use output_files.sealed_ledger_secret_location and command.recover.sealed_resume (docs/operate/disaster-recovery.md)"},
	{"", "identity_history_fetch", Ignored, "", "earlier identities are read when a client needs them"},
	{"ledger", "max_read_size", Ignored, "", noBuffers},
	{"ledger", "max_pending_append_bytes", Ignored, "", noBuffers},
	{"", "node_to_node", Ignored, "", noBuffers},
	{"", "observability", Lost, "", "nothing is sent to Fluentd. Set logging.format to Json, and collect the standard output"},
	{"command", "pq_service_certificate_file", Lost, "", noMLDSA},
	{"command.start", "service_mldsa_parameter_set", Lost, "", noMLDSA},
	{"command.recover", "service_mldsa_parameter_set", Lost, "", noMLDSA},
	{"command.start.members", "did_key", Refused, "", noDIDKey},
	{"node_certificate", "id_format", Refused, "sha256", noDIDKey},
}

// idleKeys are read and checked, but nothing uses their values.
var idleKeys = []foreignKey{
	{"", "tick_interval", Ignored, "", "Synod has no host process"},
	{"", "worker_threads", Ignored, "", "a node uses all CPUs"},
	{"", "memory", Ignored, "", noBuffers},
	{"", "client_connection_timeout", Ignored, "", "connections to other nodes have a fixed timeout"},
	{"", "node_to_node_message_limit", Ignored, "", "links between nodes use TLS"},
	{"logging", "host_level", Ignored, "", "the option --log-level sets the level"},
}

func dropKeys(root *fields, keys []foreignKey) {
	for _, k := range keys {
		for _, f := range root.below(k.in) {
			switch {
			case k.usual != "" && f.text(k.name) == k.usual:
				f.drop(k.name, Ignored, "has no effect: it is always "+k.usual)
			case k.kind == Refused:
				f.drop(k.name, Refused, "is not supported: "+k.why)
			default:
				f.drop(k.name, k.kind, "has no effect: "+k.why)
			}
		}
	}
}

// translate replaces the keys of other releases by those that readConfig knows.
func translate(root *fields) {
	hardware := translateEnclave(root)
	for _, f := range root.below("attestation") {
		translateEnvironment(f, hardware)
	}
	for _, f := range root.below("command") { // as in CCF, the other commands are not read
		for _, other := range []CommandType{CommandStart, CommandJoin, CommandRecover} {
			if f.text("type") != string(other) {
				f.v.remove(strings.ToLower(string(other)))
			}
		}
	}
	dropKeys(root, foreignKeys)
	for _, f := range root.below(eachInterface) {
		if p := f.text("app_protocol"); f.text("protocol") == "udp" && (p == "" || p == AppHTTP1) {
			f.note("app_protocol", Mapped, "is taken as QUIC: an interface with protocol udp is an echo service")
			f.v.set("app_protocol", stringValue(AppQUIC))
		}
	}
	for _, f := range root.below(eachInterface + ".endorsement") {
		if f.text("authority") == string(AuthorityACME) {
			f.note("authority", Lost, "is taken as Service: "+noACME)
			f.v.set("authority", stringValue(string(AuthorityService)))
		}
	}
	for _, f := range root.below("ledger") {
		if size, err := ParseSize(f.text("max_transaction_size")); err == nil && size > TransactionSizeMax {
			f.drop("max_transaction_size", Lost, fmt.Sprintf("is taken as %dMB: no transaction can be larger", TransactionSizeMax>>20))
		}
	}
}

// translateEnclave replaces the section enclave of CCF 3 to 6. A file that asks for a TEE must
// not start a node on the virtual platform. It returns false if the section asks for that platform.
func translateEnclave(root *fields) (hardware bool) {
	f, ok := root.object("enclave", nullable)
	root.v.remove("enclave")
	if !ok {
		return true
	}
	var file, kind, platform string
	f.str("file", &file, nullable)
	f.enum("type", &kind, nullable, "Release", "Debug", "Virtual")
	f.enum("platform", &platform, nullable, "SGX", "SNP", "Virtual")
	f.close()
	if f.v.empty() {
		root.note("enclave", Ignored, "has no effect: it is empty")
		return true
	}
	f.drop("file", Ignored, "has no effect: "+NoLibrary)
	f.drop("type", Ignored, "has no effect: there is one type of node")
	if platform == "Virtual" || platform == "" && (kind == "Virtual" || strings.HasSuffix(file, ".virtual.so")) {
		f.drop("platform", Ignored, "has no effect: a node is virtual if its machine has no SEV-SNP")
		for _, attestation := range root.below("attestation") {
			if hardwareKey(attestation) != "" { // the file has chosen, whatever else it sets up
				attestation.v.set("require_hardware", &value{kind: "boolean"})
			}
		}
		return false
	}
	if !root.has("attestation") {
		root.v.set("attestation", &value{kind: "object", fields: map[string]*value{}})
	}
	const toDevelop = "To run without hardware protection, set it to Virtual"
	for _, attestation := range root.below("attestation") {
		switch {
		case attestation.has("require_hardware"):
			f.drop("platform", Ignored, "has no effect: attestation.require_hardware decides")
			continue
		case platform == "SGX":
			f.note("platform", Refused, "is SGX, but Synod does not run in Intel SGX. Set it to SNP on a machine with AMD SEV-SNP. "+toDevelop)
		case platform == "":
			f.note("platform", Mapped, "is missing, which means hardware in CCF. It is taken as attestation.require_hardware. "+toDevelop)
		default:
			f.note("platform", Mapped, "is taken as attestation.require_hardware. "+toDevelop)
		}
		attestation.v.set("require_hardware", &value{kind: "boolean", truth: true})
	}
	return true
}

// NoLibrary says why a node does not need the file of CCF's enclave.
const NoLibrary = "no library is loaded. The node runs JavaScript applications, or the application that is built into it"

// guestFile is a file of Azure's confidential containers.
type guestFile struct {
	name     string
	key      string  // in attestation
	variable string  // key in attestation.environment, for a variable with the file's content
	field    *string // the value of key
}

func (a *Attestation) guestFiles() []guestFile {
	return []guestFile{
		{"security-policy-base64", "snp_security_policy_file", "security_policy", &a.SecurityPolicyFile},
		{"reference-info-base64", "snp_uvm_endorsements_file", "uvm_endorsements", &a.UVMEndorsementsFile},
		{"host-amd-cert-base64", "snp_endorsements_file", "report_endorsements", &a.EndorsementsFile},
	}
}

// UseContextDirectory sets the files about the guest that have no name yet. They are in the
// directory that this environment variable names.
func (a *Attestation) UseContextDirectory(variable string) {
	for _, file := range a.guestFiles() {
		if *file.field == "" {
			*file.field = "$" + variable + "/" + file.name
		}
	}
}

// translateEnvironment replaces attestation.environment of CCF 4.
func translateEnvironment(attestation *fields, hardware bool) {
	f, ok := attestation.object("environment", nullable)
	attestation.v.remove("environment")
	if !ok {
		return
	}
	var variable string
	f.str("security_context_directory", &variable, nullable)
	f.drop("security_context_directory", Mapped, "is taken as the directory of the files attestation.snp_*_file")
	var named Attestation
	named.UseContextDirectory(variable)
	for _, file := range named.guestFiles() {
		if variable != "" && attestation.text(file.key) == "" {
			attestation.v.set(file.key, stringValue(*file.field))
		}
		switch {
		case !hardware:
			f.drop(file.variable, Ignored, "has no effect: the node is virtual")
		case attestation.text(file.key) != "":
			f.drop(file.variable, Ignored, "has no effect: attestation."+file.key+" is used")
		default:
			f.drop(file.variable, Refused, "is not supported: write the variable's value to a file, and name that in attestation."+file.key)
		}
	}
	f.close()
}
