package govcmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/reason"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/leak"
	"synod/internal/member/pemfile"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

// proposalFrom is the proposal of a file, or of one action with arguments.
func proposalFrom(env *command.Env, cmd *cobra.Command, a []string, action string, given []string) ([]byte, error) {
	switch {
	case action == "" && len(a) == 1 && len(given) == 0:
		body, err := command.ReadText(env, a[0])
		if err != nil {
			return nil, fmt.Errorf("read proposal: %w", err)
		}
		return body, checkProposal(env.Stderr, command.InputName(a[0]), body)
	case action == "" || len(a) > 0:
		return nil, command.Usagef(cmd, "pass either a file or --action")
	}
	if len(given) == 0 && action != propdiff.RetentionAction {
		return client.ProposalBody(client.Action{Name: action}) // {} is an argument to some
	}
	values := map[string]any{}
	for _, pair := range given {
		name, value, ok := strings.Cut(pair, "=")
		if err := leak.Check("--arg "+strings.ToValidUTF8(command.Beginning(name), ""), []byte(pair)); err != nil && ok {
			return nil, err
		}
		if !ok || name == "" {
			return nil, command.Usagef(cmd, "--arg %q: want NAME=VALUE", command.Beginning(pair))
		}
		name, value, err := retentionArgument(cmd, action, name, value)
		if err != nil {
			return nil, err
		}
		if _, twice := values[name]; twice {
			return nil, command.Usagef(cmd, "--arg %s appears twice: remove one", name)
		}
		value, err = resolveArgument(cmd, action, name, value)
		if err != nil {
			return nil, err
		}
		if values[name], err = actionArgument(env, value, registers(action, name)); err != nil {
			return nil, fmt.Errorf("--arg %s: %w", name, err)
		}
	}
	err := keepPeriod(cmd, action, values)
	if err != nil {
		return nil, err
	}
	body, err := client.ProposalBody(client.Action{Name: action, Args: values})
	if err != nil {
		return nil, err
	}
	return body, checkProposal(env.Stderr, "--arg", body)
}

// registers reports whether an argument is the certificate of a new member or user.
func registers(action, argument string) bool {
	return argument == "cert" && (action == "set_member" || action == "set_user" || action == "set_ledger_user")
}

// actionArgument returns the value of an --arg. With leaf, a chain is cut to its leaf.
func actionArgument(env *command.Env, value string, leaf bool) (any, error) {
	file, isFile := strings.CutPrefix(value, "@")
	if !isFile {
		if leaf && isChain(value) {
			return pemfile.Leaf([]byte(value))
		}
		if _, err := textfile.Decode([]byte(value)); err != nil || !json.Valid([]byte(value)) || longDigits(value) {
			return value, err
		}
		return json.RawMessage(value), textfile.Unique([]byte(value))
	}
	b, err := command.ReadInput(env, file)
	if err != nil {
		return nil, err
	}
	if err := leak.Check(command.InputName(file), b); err != nil {
		return nil, err
	}
	text, err := textfile.Decode(b)
	switch kind, _ := textfile.BlockType(b); {
	case leaf:
		cert, err := pemfile.Leaf(b)
		return cert, textfile.Named(command.InputName(file), err)
	case kind != "" || bytes.HasPrefix(bytes.TrimSpace(text), []byte("-----BEGIN ")):
		text, err = textfile.PEM(b)
	}
	return string(text), textfile.Named(command.InputName(file), err)
}

// isChain reports whether a text has several PEM blocks.
func isChain(text string) bool { return strings.Count(text, "-----BEGIN ") > 1 }

// longDigits reports whether a value is a number that is too long for constitutions, which are
// JavaScript. It is a text of hexadecimal digits, such as the firmware version 5417000000000009.
func longDigits(value string) bool {
	const exact = 15 // digits that every JavaScript number can have
	return len(value) > exact && value[0] >= '0' && value[0] <= '9'
}

// checkProposal catches what the service would refuse for its size or shape, or would read as
// something else. name says where the proposal is from.
func checkProposal(warn io.Writer, name string, body []byte) error {
	if err := tables.CheckProposalSize(len(body)); err != nil {
		return hint.Add(fmt.Errorf("%s is too large: the proposal %w", name, err), "send less at a time")
	}
	if err := textfile.Unique(body); err != nil {
		return textfile.Named(name, err)
	}
	var shape struct {
		Actions []struct {
			Name json.RawMessage `json:"name"`
			Args json.RawMessage `json:"args"`
		} `json:"actions"`
		Reason  json.RawMessage `json:"reason"`
		Suspend json.RawMessage `json:"suspend"`
	}
	command.WarnOfUnknownKeys(warn, name, body, &shape) // a constitution may read further ones
	refuse := func(err error) error {
		return hint.Add(fmt.Errorf("%s: not a proposal: %w", name, err), `a proposal is {"actions":[{"name":"set_user","args":{…}}]}`)
	}
	actions, err := tables.ProposedActions(body)
	if err != nil {
		return refuse(textfile.Locate(body, nil, err))
	}
	if len(actions) == 0 {
		return refuse(errors.New("it has no actions"))
	}
	if err := leak.Check(name, body); err != nil {
		return err
	}
	if _, err := reason.Read(body); err != nil { // a constitution may give the field another meaning
		_, _ = fmt.Fprintf(warn, "warning: %s: members will not see this as a reason: %s\n", name, err)
	}
	for i, a := range actions {
		if a.Name == "" {
			return refuse(fmt.Errorf("actions[%d] has no name", i))
		}
		if err := checkArguments(warn, name, a); err != nil {
			return fmt.Errorf("%s: actions[%d]: %w", name, i, err)
		}
	}
	return nil
}

// knownArguments has the arguments of the shipped actions that have optional ones. Constitutions
// ignore a misspelled optional argument, and refuse a proposal without a required one.
var knownArguments = map[string][]string{
	"transition_service_to_open":         {"next_service_identity", "previous_service_identity"},
	"set_service_certificate_validity":   {"valid_from", "validity_period_days"},
	"set_all_nodes_certificate_validity": {"valid_from", "validity_period_days"},
	"set_node_certificate_validity":      {"node_id", "valid_from", "validity_period_days"},
	"transition_node_to_trusted":         {"node_id", "valid_from", "validity_period_days"},
	"approve_release":                    {"release", "allow", "disallow"},
	"set_member":                         {"cert", "encryption_pub_key", "member_data", "recovery_role", "replaces"},
	"set_user":                           {"cert", "user_data"},
	"set_ledger_user":                    {"roles", "cert", "user_id", "tenant_id", "ends_key", "ending"},
	"set_user_data":                      {"user_id", "user_data"},
	"set_js_app":                         {"bundle", "disable_bytecode_cache"},
	"set_js_runtime_options": {
		"max_heap_bytes", "max_stack_bytes", "max_execution_time_ms", "log_exception_details", "return_exception_details", "max_cached_interpreters",
	},
	"set_jwt_issuer": {"issuer", "audiences", "auto_refresh", "ca_cert_bundle_name", "jwks"},
}

// checkArguments warns of unknown arguments, and refuses a chain that would register its CA.
func checkArguments(warn io.Writer, name string, a tables.ProposedAction) error {
	known := knownArguments[a.Name]
	var args map[string]json.RawMessage
	if known == nil || json.Unmarshal(a.Args, &args) != nil {
		return nil //nolint:nilerr // the service says what is wrong
	}
	for _, key := range slices.Sorted(maps.Keys(args)) {
		if !slices.Contains(known, key) {
			_, _ = fmt.Fprintf(warn, "warning: %s: the shipped constitutions ignore the argument %q of %s%s\n", name, key, a.Name, textfile.Suggest(key, known, nil))
		}
	}
	var chain string
	if !registers(a.Name, "cert") || json.Unmarshal(args["cert"], &chain) != nil || !isChain(chain) {
		return nil //nolint:nilerr // as above
	}
	leaf, err := anykey.Leaf([]byte(chain))
	if err != nil {
		return err
	}
	// The file is signed as it is, so it is not put in order here.
	if first, err := identity.ParseCertPEM([]byte(chain)); err == nil && !first.Equal(leaf) {
		return fmt.Errorf("cert is a chain that begins with the CA %q, which %s would register: keep only the certificate of %q", first.Subject, a.Name, leaf.Subject)
	}
	return nil
}

// jsonArgument reads a JSON value from an argument, or from the file that it
// names.
func jsonArgument(c *cobra.Command, what, text string) (json.RawMessage, error) {
	if json.Valid([]byte(text)) {
		if err := command.CheckJSON([]byte(text)); err != nil {
			return nil, command.Usagef(c, "%s: %w", what, err)
		}
		return json.RawMessage(text), nil
	}
	if begin := strings.TrimSpace(text); strings.HasPrefix(begin, "{") || strings.HasPrefix(begin, "[") {
		return nil, command.Usagef(c, "%s: not JSON: %w", what, textfile.Unmarshal([]byte(text), new(json.RawMessage)))
	}
	b, err := textfile.Read(text)
	if err != nil {
		return nil, command.Usagef(c, "%s: want JSON, or a file with JSON: %w", what, err)
	}
	if err := textfile.Unmarshal(b, new(json.RawMessage)); err != nil {
		return nil, command.Usagef(c, "%s: %s: not JSON: %w", what, text, err)
	}
	if err := textfile.Unique(b); err != nil {
		return nil, command.Usagef(c, "%s: %s: %w", what, text, err)
	}
	return json.RawMessage(b), nil
}
