package ledgercmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/cli/verdict"
	"synod/internal/verify/report"
)

func newLedgerTail(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "tail MAP...",
		Short: "Follow the transactions committed to public maps",
		Long: `Prints each committed transaction that writes to one of the maps, until Ctrl-C
or --count transactions. Reconnects after a connection failure.

Governance maps, public:ccf.gov.…, need no certificate. Application maps need a
member's certificate: --as. --path follows a feed that the application serves
itself.`,
		Example: `  synod ledger tail public:records --as keys/member0 --service-cert service_cert.pem
  synod ledger tail public:ccf.gov.members.info --since 2.17 -o json`,
		Args: command.Args(cobra.ArbitraryArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.NoTimeout(c)
	as := c.Flags().String("as", "", "use the client certificate NAME_cert.pem with NAME_privk.pem")
	since := c.Flags().String("since", "", "start after this transaction, <view>.<seqno>; start: from the first one")
	count := c.Flags().Int("count", 0, "end after this number of transactions; 0: never")
	path := c.Flags().String("path", "", "follow the feed at this path instead, such as /app/changes")
	c.RunE = func(cmd *cobra.Command, maps []string) error {
		f := client.Feed{Path: *path}
		switch {
		case (len(maps) == 0) == (*path == ""):
			return command.Usagef(cmd, "pass the names of maps, or a feed with --path")
		case *path == "":
			f.Path = "/node/changes?maps=" + url.QueryEscape(strings.Join(maps, ","))
		}
		var err error
		if f.FromStart = *since == "start"; *since != "" && !f.FromStart {
			if f.Since, err = synod.ParseTxID(*since); err != nil {
				return command.Usagef(cmd, "--since: %w", err)
			}
		}
		opts, err := feedCaller(env, *as, *path)
		if err != nil {
			return err
		}
		ctx, cl, done, err := n.Dial(cmd.Context(), opts...)
		if err != nil {
			return err
		}
		defer done()
		enough := errors.New("enough")
		told := 0
		err = cl.Follow(ctx, f, func(e client.Event) error {
			if err := printEvent(p, e); err != nil {
				return err
			}
			if told++; told == *count {
				return enough
			}
			return nil
		})
		if errors.Is(err, enough) || ctx.Err() != nil {
			return nil
		}
		return err
	}
	return c
}

// printEvent prints one event: a line for each write, or its JSON on one line.
func printEvent(p *command.Printer, e client.Event) error {
	if p.WantsJSON() {
		_, err := fmt.Fprintf(p.Raw(), "%s\n", e.Data)
		return err
	}
	var change client.Change
	if err := json.Unmarshal(e.Data, &change); err != nil || change.TransactionID != e.ID {
		_, err := fmt.Fprintf(p.Out, "%s  %s\n", e.ID, verdict.OneLine(report.Printable(e.Data)))
		return err
	}
	for _, w := range change.Writes {
		text := "= " + verdict.OneLine(report.Printable(w.Value))
		if w.Deleted {
			text = "removed"
		}
		if _, err := fmt.Fprintf(p.Out, "%s  %s  %s %s\n", e.ID, verdict.OneLine(report.Printable([]byte(w.Map))), verdict.OneLine(report.Printable(w.Key)), text); err != nil {
			return err
		}
	}
	return nil
}

// feedCaller returns a user's certificate for an application's feed, and a member's for the node's.
func feedCaller(env *command.Env, name, path string) ([]client.Option, error) {
	if path == "" || strings.HasPrefix(path, "/node/") {
		return env.Keys().ClientCertificate(name)
	}
	user, err := command.ReadUser(env, name)
	return user.Options, err
}
