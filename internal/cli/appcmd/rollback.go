package appcmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/script/bundle"
)

func newAppRollback(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "rollback --ledger DIR --as MEMBER",
		Short: "Propose to redeploy an earlier application, and vote for it",
		Long: `Finds earlier applications in the service's ledger files, proposes the previous
one, or with --to the one that a transaction deployed, and votes for it as every
member named. The files are verified against --service-cert. Deployments that
are newer than the files come from the node. --list shows the applications;
--out writes the selected one as a bundle.json. Both propose nothing.

Runtime options and data of the application stay as they are. Like synod app
deploy, the command says what happens to the tables and jobs of synod:db. If the
key is kept elsewhere, --cert and --digest-out write a request to be signed; see
synod proposal submit.`,
		Example: `  synod app rollback --ledger ledger --list
  synod app rollback --ledger ledger --to 2.41 --as keys/member0 --as keys/member1`,
		Args: command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.AddSuccessions()
	dirs := c.Flags().StringArray("ledger", nil, "directory with ledger files of the service; may be repeated")
	to := c.Flags().String("to", "", "transaction that deployed the application, <view>.<seqno>, or the application's ID from --list")
	list := c.Flags().Bool("list", false, "list the applications and propose nothing")
	out := c.Flags().String("out", "", "write the bundle to this file and propose nothing")
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	off := propose.NewOffline(c)
	propose.AddReasonFlags(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		var want synod.TxID
		byDigest := digestPrefix.MatchString(command.BareID(*to))
		if *to != "" && !byDigest {
			var err error
			if want, err = synod.ParseTxID(*to); err != nil {
				return command.Usagef(cmd, "--to: %w", err)
			}
		}
		if len(*dirs) == 0 {
			return command.Usagef(cmd, "name the service's ledger files with --ledger")
		}
		past, err := deployments(cmd.Context(), env, n, *dirs)
		switch {
		case err != nil && len(past) == 0:
			return err
		case *list:
			return cmp.Or(printDeployments(p, past), err)
		case err != nil && *to == "": // the previous application may be a missing one
			return err
		}
		if byDigest {
			want, err = deployedAt(cmd, past, *to)
			if err != nil {
				return err
			}
		}
		chosen, err := choose(past, want)
		if err != nil {
			return err
		}
		text, err := chosen.bundle()
		if err != nil {
			return err
		}
		if *out != "" {
			if err := command.Save(env.Stderr, *out, text); err != nil {
				return err
			}
			return p.Line(map[string]any{"file": *out, "deployed_at": chosen.TxID.String(), "size_bytes": len(text), "trusted": chosen.Trusted},
				"wrote %s: the application of %s, %d bytes", *out, chosen.TxID, len(text))
		}
		if err := loadModules(cmd.Context(), env.Stderr, text); err != nil { // the way back must stay open
			fmt.Fprintf(env.Stderr, "warning: %s\n", err)
		}
		if !cmd.Flags().Changed("title") { // other members would otherwise read only that the application is replaced
			err = cmd.Flags().Set("title", "Roll back to the application of transaction "+chosen.TxID.String())
			if err != nil {
				return err
			}
		}
		return deploy(cmd, n, p, off, *as, past[len(past)-1].app, text, "rolled back to the application of "+chosen.TxID.String(), true)
	}
	return c
}

var digestPrefix = regexp.MustCompile(`^[0-9a-fA-F]{4,64}$`)

// deployedAt returns the last transaction that has deployed the application whose digest begins with text.
func deployedAt(cmd *cobra.Command, past []*deployment, text string) (synod.TxID, error) {
	candidates := make([]command.Candidate, len(past))
	last := map[string]synod.TxID{}
	for i, d := range past {
		candidates[i].ID = d.Digest
		last[d.Digest] = d.TxID
	}
	digest, err := command.Match(cmd, "application", text, candidates)
	if err == nil && digest == "" {
		err = command.Usagef(cmd, "--to: the ledger has no application %s; --list shows them", text)
	}
	return last[digest], err
}

// choose picks the deployment of transaction want, or the newest that differs
// from the present application.
func choose(past []*deployment, want synod.TxID) (*deployment, error) {
	const advice = "synod app rollback --list shows the applications in the ledger"
	if len(past) == 0 {
		return nil, errors.New("the ledger contains no application")
	}
	present := past[len(past)-1]
	for i := len(past) - 1; i >= 0; i-- {
		d := past[i]
		switch {
		case want == d.TxID && d.Digest == "":
			return nil, hint.Add(fmt.Errorf("transaction %s removed the application", want), advice)
		case want == d.TxID && d.Digest == present.Digest:
			return nil, hint.Add(fmt.Errorf("the application of %s is already deployed", want), advice)
		case want == d.TxID, want.IsZero() && d.Digest != "" && d.Digest != present.Digest:
			return d, nil
		}
	}
	if want.IsZero() {
		return nil, hint.Add(errors.New("the ledger contains no earlier application"), advice)
	}
	return nil, hint.Add(fmt.Errorf("transaction %s did not deploy an application", want), advice)
}

func printDeployments(p *command.Printer, past []*deployment) error {
	rows := make([][]string, len(past))
	for i, d := range past {
		rows[i] = []string{
			d.TxID.String(), cmp.Or(command.ShortID(d.Digest), "(removed)"), strconv.Itoa(len(d.app.Endpoints)), strconv.Itoa(len(d.app.Modules)),
			strconv.Itoa(d.SizeBytes),
		}
	}
	return p.Table(past, []string{"transaction", "application", "endpoints", "modules", "bytes"}, rows)
}

// bundle is the argument of a set_js_app action that deploys the application
// again.
func (d *deployment) bundle() ([]byte, error) {
	endpoints := map[string]map[string]json.RawMessage{}
	for name, properties := range d.app.Endpoints {
		method, path, ok := strings.Cut(name, " ")
		if !ok {
			return nil, fmt.Errorf("the ledger has an endpoint %q", name)
		}
		fields := map[string]json.RawMessage{}
		for property, value := range properties {
			fields[property] = json.RawMessage(value)
		}
		text, err := json.Marshal(fields)
		if err != nil {
			return nil, fmt.Errorf("encode endpoint %s: %w", name, err)
		}
		if endpoints[path] == nil {
			endpoints[path] = map[string]json.RawMessage{}
		}
		endpoints[path][strings.ToLower(method)] = text
	}
	metadata, err := json.Marshal(map[string]any{"endpoints": endpoints})
	if err != nil {
		return nil, fmt.Errorf("encode endpoints: %w", err)
	}
	b := bundle.Bundle{Metadata: metadata}
	for name, source := range d.app.Modules {
		b.Modules = append(b.Modules, bundle.Module{Name: name, Source: source})
	}
	return b.Encode()
}
