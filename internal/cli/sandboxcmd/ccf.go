//go:build linux && !nonodes

package sandboxcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/crypto/identity"
	"synod/internal/lab/sandbox"
)

// scriptOption is an option of CCF's sandbox.sh, releases 3 to 7 (CCF: tests/start_network.py,
// tests/infra/e2e_args.py).
type scriptOption struct {
	name, short string
	value       string // "" for a text, or one of the constants below
	help        string // "": not listed by --help

	same      string // the option of synod sandbox that it stands for
	key, unit string // the configuration key that it sets, and the unit after the value
	ignored   bool   // it has no effect
}

// The values of a scriptOption.
const (
	scriptSwitch = "switch"
	scriptNumber = "number"
	scriptList   = "list"
)

const (
	scriptHTTP    = sandbox.ClientInterface + ".http_configuration."
	scriptService = "command.start.service_configuration."
)

var scriptOptions = []scriptOption{
	{name: "js-app-bundle", same: "app", help: "the same as --app"},
	{name: "constitution-dir", short: "c", help: "directory with actions.js, validate.js, resolve.js and apply.js"},
	{name: "initial-member-count", same: "members", help: "the same as --members"},
	{name: "initial-user-count", same: "users", help: "the same as --users"},
	{name: "node", short: "n", value: scriptList, help: "a node, local://HOST:PORT[,PUBLISHED_HOST:PORT]; may be repeated"},
	{name: "workspace", help: "directory for sandbox_common, sandbox_0 and so on (default $WORKSPACE, or workspace)"},
	{name: "recover", short: "r", value: scriptSwitch, help: "recover an earlier sandbox from --ledger-dir, --common-dir and, if given, --snapshots-dir"},
	{name: "auto-shutdown", value: scriptSwitch, help: "stop when the service is open, or --auto-shutdown-delay-s later"},
	{name: "auto-shutdown-delay-s", value: scriptNumber},
	{name: "ledger-dir"},
	{name: "snapshots-dir"},
	{name: "common-dir"},
	{name: "label"},
	{name: "package", short: "p"},
	{name: "library-dir"},
	{name: "binary-dir", short: "b"},
	{name: "config-file"},
	{name: "enclave-platform", short: "t"},
	{name: "enclave-log-level", same: "log-level"},
	{name: "log-format-json", value: scriptSwitch},
	{name: "participants-curve"},
	{name: "curve-id"},
	{name: "redirection-kind"},
	{name: "primary-hostname"},
	{name: "backup-hostname"},
	{name: "common-read-only-ledger-dir"},
	{name: "initial-operator-count", value: scriptNumber},
	{name: "initial-operator-provisioner-count", value: scriptNumber},
	{name: "initial-recovery-participant-count", value: scriptNumber},
	{name: "initial-recovery-member-count", same: "initial-recovery-participant-count"},
	{name: "initial-recovery-owner-count", value: scriptNumber},

	{name: "sig-tx-interval", value: scriptNumber, key: "ledger_signatures.tx_count"},
	{name: "sig-ms-interval", key: "ledger_signatures.delay", unit: "ms"},
	{name: "election-timeout-ms", key: "consensus.election_timeout", unit: "ms"},
	{name: "consensus-update-timeout-ms", key: "consensus.message_timeout", unit: "ms"},
	{name: "consensus", key: "consensus.type"},
	{name: "ledger-chunk-bytes", key: "ledger.chunk_size"},
	{name: "snapshot-tx-interval", value: scriptNumber, key: "snapshots.tx_count"},
	{name: "jwt-key-refresh-interval-s", key: "jwt.key_refresh_interval", unit: "s"},
	{name: "join-timer-s", key: "command.join.retry_timeout", unit: "s"},
	{name: "subject-name", key: "node_certificate.subject_name"},
	{name: "sn", key: "node_certificate.subject_name"},
	{name: "subject-alt-names", value: scriptList, key: "node_certificate.subject_alt_names"},
	{name: "initial-node-cert-validity-days", value: scriptNumber, key: "node_certificate.initial_validity_days"},
	{name: "initial-service-cert-validity-days", value: scriptNumber, key: "command.start.initial_service_certificate_validity_days"},
	{name: "maximum-node-certificate-validity-days", value: scriptNumber, key: scriptService + "maximum_node_certificate_validity_days"},
	{name: "maximum-service-certificate-validity-days", value: scriptNumber, key: scriptService + "maximum_service_certificate_validity_days"},
	{name: "reconfiguration-type", key: scriptService + "reconfiguration_type"},
	{name: "max-open-sessions", value: scriptNumber, key: sandbox.ClientInterface + ".max_open_sessions_soft"},
	{name: "max-open-sessions-hard", value: scriptNumber, key: sandbox.ClientInterface + ".max_open_sessions_hard"},
	{name: "forwarding-timeout-ms", value: scriptNumber, key: sandbox.ClientInterface + ".forwarding_timeout_ms"},
	{name: "max-http-body-size", key: scriptHTTP + "max_body_size"},
	{name: "max-http-header-size", key: scriptHTTP + "max_header_size"},
	{name: "max-http-headers-count", value: scriptNumber, key: scriptHTTP + "max_headers_count"},

	{name: "verbose", short: "v", value: scriptSwitch, ignored: true},
	{name: "network-only", value: scriptSwitch, ignored: true},
	{name: "pdb", value: scriptSwitch, ignored: true},
	{name: "throws-if-reqs-not-met", value: scriptSwitch, ignored: true},
	{name: "disable-member-session-auth", value: scriptSwitch, ignored: true},
	{name: "enclave-type", short: "e", ignored: true},
	{name: "debug-nodes", short: "d", ignored: true},
	{name: "perf-nodes", ignored: true},
	{name: "perf-label", ignored: true},
	{name: "host-log-level", ignored: true},
	{name: "worker-threads", ignored: true},
	{name: "tick-ms", ignored: true},
	{name: "max-msg-size-bytes", ignored: true},
	{name: "memory-reserve-startup", ignored: true},
	{name: "ledger-recovery-timeout", ignored: true},
	{name: "previous-service-identity-file", ignored: true},
	{name: "gov-api-version", ignored: true},
	{name: "ccf-version", ignored: true},
	{name: "oe-binary", ignored: true},
	{name: "snp-endorsements-servers", ignored: true},
	{name: "snp-secondary-acis-path", ignored: true},
}

// scriptFlags reads the options of sandbox.sh from the command synod sandbox.
type scriptFlags struct{ cmd *cobra.Command }

func newScriptFlags(cmd *cobra.Command) scriptFlags {
	f := cmd.Flags()
	for _, o := range scriptOptions {
		switch help := "sandbox.sh: " + o.help; o.value {
		case scriptSwitch:
			f.BoolP(o.name, o.short, false, help)
		case scriptNumber:
			f.Uint32P(o.name, o.short, 0, help)
		case scriptList:
			f.StringArrayP(o.name, o.short, nil, help)
		default:
			f.StringP(o.name, o.short, "", help)
		}
		f.Lookup(o.name).Hidden = o.help == ""
	}
	return scriptFlags{cmd}
}

func (s scriptFlags) given(name string) bool  { return s.cmd.Flags().Changed(name) }
func (s scriptFlags) text(name string) string { return s.cmd.Flags().Lookup(name).Value.String() }
func (s scriptFlags) on(name string) bool     { return s.text(name) == "true" }

func (s scriptFlags) number(name string) int {
	n, _ := strconv.Atoi(s.text(name)) // the flag has parsed it
	return n
}

func (s scriptFlags) list(name string) []string {
	list, _ := s.cmd.Flags().GetStringArray(name) // fails for other types only
	return list
}

// used reports whether the command line has an option of sandbox.sh. Then its defaults apply too.
func (s scriptFlags) used() bool {
	return slices.ContainsFunc(scriptOptions, func(o scriptOption) bool { return s.given(o.name) })
}

// rename sets the options of synod sandbox that those of sandbox.sh stand for.
func (s scriptFlags) rename(warnings io.Writer) error {
	if !s.used() {
		return nil
	}
	var errs []error
	set := func(from, name, value string) {
		if s.given(name) {
			errs = append(errs, fmt.Errorf("--%s and --%s: use only one", from, name))
		}
		errs = append(errs, s.cmd.Flags().Set(name, value))
	}
	for _, o := range scriptOptions {
		switch {
		case !s.given(o.name):
		case o.ignored:
			fmt.Fprintf(warnings, "warning: --%s has no effect\n", o.name)
		case o.same != "":
			set(o.name, o.same, s.text(o.name))
		}
	}
	if s.given("node") {
		set("node", "nodes", strconv.Itoa(len(s.list("node"))))
	}
	if !s.given("members") {
		set("", "members", "1")
	}
	if name := s.text("package"); name != "" && !strings.Contains(filepath.Base(name), "js_generic") {
		binary := name
		if !filepath.IsAbs(name) {
			binary = filepath.Join(cmp.Or(s.text("library-dir"), s.text("binary-dir")), name)
		}
		if _, err := os.Stat(binary); err != nil || strings.Contains(filepath.Base(name)+".", ".so.") {
			return fmt.Errorf("--package %s: want js_generic, or the binary of a native application; libraries in C++ cannot be loaded", name)
		}
		set("package", "app", binary)
	}
	return errors.Join(errs...)
}

// rules returns the constitution's files. As in sandbox.sh, files of --constitution follow those of
// the directory, and each proposal passes at once if there are none.
func (s scriptFlags) rules(named []string) []string {
	var files []string
	if dir := s.text("constitution-dir"); dir != "" {
		for _, name := range []string{"actions.js", "validate.js", "resolve.js", "apply.js"} {
			files = append(files, filepath.Join(dir, name))
		}
	} else if s.used() && len(named) == 0 {
		return []string{"sandbox"}
	}
	return append(files, named...)
}

// apply sets what only the options of sandbox.sh can say.
func (s scriptFlags) apply(o *sandbox.Options) (err error) {
	if !s.used() {
		return nil
	}
	if p := s.text("enclave-platform"); p != "" && !strings.EqualFold(p, "virtual") {
		return fmt.Errorf("--enclave-platform %s: the nodes of a sandbox are virtual, and protect nothing: pass virtual", p)
	}
	if s.given("node") {
		if s.given("address") {
			return errors.New("--node and --address: use only one")
		}
		o.Addresses = nil
	}
	for _, node := range s.list("node") {
		address, ok := strings.CutPrefix(strings.Replace(node, ",tcp://", "://", 1), "local://")
		if !ok {
			return fmt.Errorf("--node %s: want local://HOST:PORT; a sandbox runs on one machine", node)
		}
		if bind, _, _ := strings.Cut(address, ","); !strings.Contains(bind, ":") || strings.HasSuffix(bind, "]") {
			address = bind + ":0" + address[len(bind):]
		}
		o.Addresses = append(o.Addresses, address)
	}
	o.Roles = sandbox.Roles{
		Provisioners: s.number("initial-operator-provisioner-count"), Operators: s.number("initial-operator-count"),
		Participants: s.number("initial-recovery-participant-count"), Owners: s.number("initial-recovery-owner-count"),
	}
	if !s.given("initial-recovery-participant-count") {
		o.Roles.Participants = 1
	}
	if r := o.Roles; r.Provisioners+r.Operators > o.Members || r.Owners > 0 && r.Participants+r.Owners > o.Members {
		return fmt.Errorf("--initial-member-count %d is too few for these operator members and recovery members", o.Members)
	}
	o.Curve, err = s.curve("participants-curve")
	return errors.Join(err, s.directories(o), s.settings(o))
}

func (s scriptFlags) curve(name string) (identity.Curve, error) {
	if !s.given(name) {
		return identity.Secp384r1, nil
	}
	curve, err := identity.ParseCurve(s.text(name))
	if err != nil {
		return "", fmt.Errorf("--%s %s: %w", name, s.text(name), err)
	}
	return curve, nil
}

func (s scriptFlags) directories(o *sandbox.Options) error {
	for _, name := range []string{"ledger-dir", "snapshots-dir", "common-dir"} {
		if s.given(name) && !s.on("recover") {
			return fmt.Errorf("--%s needs --recover: a new sandbox would delete the files of the last one", name)
		}
	}
	if o.Dir != "" {
		if s.on("recover") || s.given("workspace") {
			return errors.New("--dir does not work with --recover or --workspace")
		}
		return nil
	}
	label := cmp.Or(s.text("label"), "sandbox")
	if label != filepath.Base(label) || strings.Trim(label, "./") == "" {
		return fmt.Errorf("--label %s: want a name, not a path", label)
	}
	o.Workspace = filepath.Join(cmp.Or(s.text("workspace"), os.Getenv("WORKSPACE"), "workspace"), label)
	if s.on("recover") {
		o.Workspace += "_recover"
		o.Recover = &sandbox.Recovery{Ledger: s.text("ledger-dir"), Snapshots: s.text("snapshots-dir"), Common: s.text("common-dir")}
		if o.Recover.Ledger == "" || o.Recover.Common == "" {
			return errors.New("--recover needs --ledger-dir and --common-dir")
		}
	}
	return nil
}

// settings collects the keys of the nodes' configuration.
func (s scriptFlags) settings(o *sandbox.Options) (err error) {
	o.Settings = sandbox.Settings{}
	if file := s.text("config-file"); file != "" {
		if o.Nodes+o.Readers > 1 {
			return errors.New("--config-file has the addresses of one node: leave out the other nodes")
		}
		if o.Settings, err = sandbox.ReadSettings(file, o.Messages); err != nil {
			return err
		}
	}
	for _, option := range scriptOptions {
		switch {
		case option.key == "" || !s.given(option.name):
		case option.value == scriptNumber:
			o.Settings[option.key] = s.number(option.name)
		case option.value == scriptList:
			var list []any
			for _, item := range s.list(option.name) {
				list = append(list, item)
			}
			o.Settings[option.key] = list
		default:
			o.Settings[option.key] = s.text(option.name) + option.unit
		}
	}
	if s.on("log-format-json") {
		o.Settings["logging.format"] = "Json"
	}
	if dir := s.text("common-read-only-ledger-dir"); dir != "" {
		if dir, err = filepath.Abs(dir); err != nil {
			return err
		}
		o.Settings["ledger.read_only_directories"] = []string{dir}
	}
	const curveKey = "node_certificate.curve_id"
	// A script that chooses no curve gets CCF's default, and a recovery keeps the earlier one.
	if s.given("curve-id") || o.Settings[curveKey] == nil && o.Recover == nil {
		o.Settings[curveKey], err = s.curve("curve-id")
	}
	return errors.Join(err, s.redirections(o.Settings))
}

func (s scriptFlags) redirections(settings sandbox.Settings) error {
	for _, role := range []string{"primary", "backup"} {
		key, address := sandbox.ClientInterface+".redirections.to_"+role, s.text(role+"-hostname")
		switch kind := s.text("redirection-kind"); {
		case kind == "":
		case kind == "node-by-role":
			settings[key+".kind"] = "NodeByRole"
		case kind == "static-address" && address != "":
			settings[key+".kind"], settings[key+".target.address"] = "StaticAddress", address
		default:
			return fmt.Errorf("--redirection-kind %s: want node-by-role, or static-address with --primary-hostname and --backup-hostname", kind)
		}
	}
	return nil
}
