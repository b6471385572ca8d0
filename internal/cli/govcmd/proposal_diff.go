package govcmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/member/appdiff"
	"synod/internal/member/propdiff"
	"synod/internal/script/thrown"
	"synod/internal/store/tables"
)

func newProposalDiff(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "diff PROPOSAL|FILE",
		Short: "Show which rows of the tables a proposal would change",
		Long: `Runs the current constitution on a local copy of the service's tables and shows
what a proposal would change. The proposal is in a file or already submitted.
The copy is made from the service's API, or with --ledger from its ledger files,
which contain all tables. Only their signed entries count. Without --service-cert,
it is not known whose files these are.

An application is compared by source file, if both versions state their source.
That source is not verified: check it with synod app verify, or read the modules
with --bundle. Only -o json has the rows of the bytecode cache. The last lines
say what happens to the tables and jobs of synod:db, as the code declares them.

The result is only valid for the current state of the tables.`,
		Example: "  synod proposal diff 5f3c…\n  synod proposal diff proposal.json --ledger ledger",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.AddSuccessions()
	dirs := c.Flags().StringArray("ledger", nil, "take the tables from this ledger directory; may be repeated")
	modules := c.Flags().Bool("bundle", false, "compare an application's modules, not its stated source")
	command.AddConsistencyOnly(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		body, state, err := proposalAndState(env, n, cmd, a[0], *dirs)
		if err != nil {
			return err
		}
		if state.Ledger != nil {
			command.NoteLedger(env, state.Ledger)
			command.Note(env, "calculated from the ledger up to %s; the service may have changed since", state.Last())
		}
		preview, err := state.Preview(cmd.Context(), body)
		if errors.Is(err, propdiff.ErrRefused) && state.Partial {
			err = hint.Add(err, "the service's API does not show all tables; use --ledger for a complete copy")
		}
		if err != nil {
			return err
		}
		warnOfLasting(env, preview)
		migration := appdiff.PlanMigration(cmd.Context(), preview.Deployed, preview.Proposed)
		if p.WantsJSON() {
			return p.JSON(previewOf(state.Title(body), preview, migration, state.Partial, state.Trusted))
		}
		if state.Partial {
			fmt.Fprintln(env.Stderr, "note: calculated from the tables that the service's API shows; with --ledger, from all tables")
		}
		fmt.Fprintln(p.Out, state.Title(body))
		if r := state.Replacement(body); r != nil {
			fmt.Fprint(p.Out, r.Comparison(env.CheckCode))
		}
		_, err = io.WriteString(p.Out, previewText(preview, *modules, appdiff.Unverified)+migration.Text())
		return err
	}
	return c
}

// warnOfLasting names the effects that no later proposal can undo.
func warnOfLasting(env *command.Env, preview *propdiff.Preview) {
	lasting := preview.Lasting
	if preview.Freezes {
		_, _ = fmt.Fprintln(env.Stderr, freezeWarning)
		lasting = lasting[min(len(lasting), 1):] // the first one says the same
	}
	for _, text := range lasting {
		command.Warn(env, "%s", text)
	}
}

func previewOnService(ctx context.Context, cl *client.Client, body []byte) (*propdiff.Preview, error) {
	state, err := propdiff.FromNode(ctx, cl)
	if err != nil {
		return nil, err
	}
	return state.Preview(ctx, body)
}

// isProposalID tells an ID, or its start, from the name of a file. Only a whole ID comes before an existing file.
func isProposalID(arg string) bool {
	bare, full := command.FullID(arg)
	_, err := os.Stat(arg)
	return full || (err != nil && bare != "" && strings.Trim(bare, "0123456789abcdef") == "")
}

// proposalAndState gets the proposal and a copy of the tables.
func proposalAndState(env *command.Env, n *command.Conn, cmd *cobra.Command, arg string, dirs []string) ([]byte, *propdiff.State, error) {
	isID := isProposalID(arg)
	var body []byte
	if !isID {
		var err error
		if body, err = command.ReadText(env, arg); err != nil {
			return nil, nil, fmt.Errorf("read proposal: %w", err)
		}
		if err := checkProposal(env.Stderr, arg, body); err != nil {
			return nil, nil, err
		}
	}
	if !isID && len(dirs) > 0 {
		state, err := ledgerState(cmd.Context(), n, dirs)
		return body, state, err
	}
	ctx, cl, done, err := n.Dial(cmd.Context())
	if err != nil {
		return nil, nil, err
	}
	defer done()
	if isID {
		arg, err = command.ResolveProposal(ctx, cmd, cl, arg)
		if err != nil {
			return nil, nil, err
		}
		if body, err = cl.ProposalActions(ctx, arg); err != nil {
			return nil, nil, err
		}
		propose.Saw(ctx, env, cl, arg, body)
	}
	if len(dirs) > 0 {
		state, err := ledgerState(ctx, n, dirs)
		return body, state, err
	}
	propose.ShowMargins(ctx, env.Stderr, cl.Governance, body)
	propose.WarnOfHistory(ctx, env, cl, body)
	state, err := propdiff.FromNode(ctx, cl)
	if err != nil {
		return nil, nil, err
	}
	state.Trusted, err = command.TrustedKey(ctx, cl)
	return body, state, err
}

// ledgerState reads the tables from ledger files, which must be those of the trusted service.
func ledgerState(ctx context.Context, n *command.Conn, paths []string) (*propdiff.State, error) {
	checker, err := n.LedgerChecker(ctx)
	if err != nil {
		return nil, err
	}
	dirs, done, err := command.OpenLedger(ctx, n.Env(), paths)
	if err != nil {
		return nil, err
	}
	defer done()
	state, err := propdiff.FromLedger(ctx, checker, dirs...)
	return state, command.LedgerError(err)
}

// sourceOf returns the change of the source that the application states, or nil.
func sourceOf(preview *propdiff.Preview) *appdiff.SourceDiff {
	for _, c := range preview.Changes {
		if c.StatesSource() {
			return appdiff.CompareSources(string(c.Old), string(c.New))
		}
	}
	return nil
}

// caches are the tables that every deployment writes.
var caches = []string{tables.ModulesBytecode, tables.ModulesVersion, tables.InterpreterFlush}

// previewText has the rows as unified differences. Unless modules is set, source files stand for the modules.
func previewText(preview *propdiff.Preview, modules bool, sourceLabel string) string {
	w := &strings.Builder{}
	source := sourceOf(preview)
	if source != nil && !modules {
		w.WriteString(source.LabelledText(sourceLabel))
	}
	deploys := slices.ContainsFunc(preview.Changes, func(c propdiff.Change) bool { return c.Table == tables.Modules || c.Table == tables.Endpoints })
	table, rows := "", 0
	for _, c := range preview.Changes {
		before, after := rowText(c.Table, c.Old), rowText(c.Table, c.New)
		if deploys && slices.Contains(caches, c.Table) || c.Table == tables.Endpoints && bytes.Equal(before, after) {
			continue
		}
		rows++
		if c.Table != table {
			table = c.Table
			fmt.Fprintf(w, "%s\n", table)
		}
		switch key := keyLabel(c.Key); {
		case c.Old == nil:
			fmt.Fprintf(w, "  + %s\n", key)
		case c.New == nil:
			fmt.Fprintf(w, "  - %s\n", key)
		default:
			fmt.Fprintf(w, "  ~ %s\n", key)
		}
		if c.StatesSource() || slices.Contains(caches, c.Table) || hasOnlyKey(c) {
			continue
		}
		if c.Table == tables.Modules && source.HasCode() && !modules {
			w.WriteString("      (--bundle shows its lines; synod app verify checks them against the source)\n")
			continue
		}
		text := diff.Diff("now", before, "then", after)
		lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
		for _, line := range lines[min(3, len(lines)):] { // after the names of the two sides
			fmt.Fprintf(w, "      %s\n", line)
		}
	}
	for _, e := range preview.Effects {
		fmt.Fprintf(w, "also: %s\n", e)
	}
	if rows+len(preview.Effects) == 0 {
		return "no changes\n"
	}
	return w.String() + command.Counted(rows, "row") + " would change\n"
}

// hasOnlyKey reports whether a change adds a key to a set, or removes one. The value of such a row is 8 zeros.
func hasOnlyKey(c propdiff.Change) bool {
	return (c.Old == nil && bytes.Equal(c.New, tables.UnitKey())) || (c.New == nil && bytes.Equal(c.Old, tables.UnitKey()))
}

// isText is false for numbers and digests, even if their bytes happen to be UTF-8. What is longer than a digest
// stays text, or a zero byte would hide a script from its reviewers.
func isText(b []byte) bool {
	return utf8.Valid(b) && (len(b) > sha256.Size || !bytes.Contains(b, []byte{0}))
}

// rowText is textOf, but a module loses the comment with its line numbers.
func rowText(table string, value []byte) []byte {
	if table == tables.Modules && value != nil {
		value = []byte(thrown.WithoutLines(string(value)))
	}
	return textOf(value)
}

// keyLabel is keyText, with quotes around a text that looks like bytes in hex, or like the key of a single value.
func keyLabel(key string) string {
	if !isText([]byte(key)) && key != string(tables.UnitKey()) {
		return fmt.Sprintf("0x%x", key)
	}
	if utf8.ValidString(key) && (strings.HasPrefix(key, "0x") || strings.HasPrefix(key, "(")) {
		return strconv.Quote(key)
	}
	return keyText([]byte(key))
}

// keyText is a key as a line of text; the key of a single value is 8 zeros.
func keyText(key []byte) string {
	if string(key) == strings.Repeat("\x00", 8) {
		return "(the value)"
	}
	if utf8.Valid(key) {
		return strings.Trim(fmt.Sprintf("%q", key), `"`)
	}
	return fmt.Sprintf("0x%x", key)
}

// textOf lays a value out in lines: JSON indented, a JSON text as the text
// that it holds, bytes in hex.
func textOf(value []byte) []byte {
	if value == nil {
		return nil
	}
	var v any
	in := json.NewDecoder(bytes.NewReader(value))
	in.UseNumber() // as floats, two large numbers can be equal
	if json.Valid(value) && in.Decode(&v) == nil {
		if s, ok := v.(string); ok {
			return []byte(strings.TrimRight(s, "\n") + "\n")
		}
		if out, err := json.MarshalIndent(v, "", "  "); err == nil {
			return append(out, '\n')
		}
	}
	if isText(value) {
		return []byte(strings.TrimRight(string(value), "\n") + "\n")
	}
	return fmt.Appendf(nil, "0x%x\n", value)
}

// previewOf is the JSON form of a preview.
func previewOf(title string, preview *propdiff.Preview, migration *appdiff.Migration, partial bool, trusted *string) any {
	type change struct {
		Table string  `json:"table"`
		Key   string  `json:"key"`
		Old   *string `json:"old"`
		New   *string `json:"new"`
	}
	text := func(b []byte) *string {
		if b == nil {
			return nil
		}
		s := string(b)
		if !utf8.Valid(b) {
			s = fmt.Sprintf("0x%x", b)
		}
		return &s
	}
	out := struct {
		Title   string   `json:"title"`
		Partial bool     `json:"partial"`
		Changes []change `json:"changes"`
		Effects []string `json:"effects"`
		Freezes bool     `json:"freezes"`
		Lasting []string `json:"lasting"`

		Source    *appdiff.SourceDiff `json:"source,omitempty"`
		Migration *appdiff.Migration  `json:"migration,omitempty"`
		Trusted   *string             `json:"trusted"`
	}{title, partial, []change{}, append([]string{}, preview.Effects...), preview.Freezes, append([]string{}, preview.Lasting...), sourceOf(preview), migration, trusted}
	for _, c := range preview.Changes {
		out.Changes = append(out.Changes, change{c.Table, keyText([]byte(c.Key)), text(c.Old), text(c.New)})
	}
	return out
}
