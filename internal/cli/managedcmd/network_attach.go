package managedcmd

import (
	"context"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/ctxtime"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// attachPause is the time between two requests for the first status of an attached network.
const attachPause = 250 * time.Millisecond

func newNetworkAttach(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "attach NAME --policy TRUST_FILE --url URL",
		Short: "Attach the server to a service that others run",
		Long: `Gives a service with seats, or with your own nodes, the server's portal, alerts,
notifications and metrics. The server holds no key of the service, and only
reads it. You need the role owner on the whole server.

With --files-url, the server also shows the ledger, and makes a backup each day.
That address is an interface of your own node with LedgerChunkRead.

The server finds the other nodes by itself, except those on its own machine.
To change the addresses or the trust file, repeat the command with all its flags.
After a restore, a new trust file accepts the loss. The network keeps its backups,
its schedule and its subscriptions.
synod network delete forgets the service, which runs on.`,
		Example: "  synod network attach bank --policy trust.json --url https://192.0.2.2:8000 --files-url https://127.0.0.1:8002",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	var in model.Attachment
	policy := c.Flags().String("policy", "", "the service's trust `file`")
	c.Flags().StringSliceVar(&in.URLs, "url", nil, "address of a node; may be repeated")
	c.Flags().StringVar(&in.FilesURL, "files-url", "", "address of an interface that serves ledger files")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		if *policy == "" || len(in.URLs) == 0 {
			return command.Usagef(cmd, "pass the service's trust file with --policy, and a node's address with --url")
		}
		trustFile, err := readTrustFile(env, *policy)
		if err != nil {
			return err
		}
		in.TrustFile = trustFile
		ctx, cl, path, done, err := name.dialAt(cmd, argv)
		if err != nil {
			return err
		}
		defer done()
		err = n.ensureGroup(ctx, cl, defaultLocation)
		if err != nil {
			return err
		}
		_, err = cl.Do(ctx, armclient.Call{Method: http.MethodPost, Path: path + "/attach", In: in}, nil)
		if err != nil {
			return err
		}
		net, err := awaitFirstProof(ctx, cl, path)
		if err != nil {
			return err
		}
		degraded := net.Properties.condition(model.ConditionDegraded)
		if degraded.Status == "True" {
			command.Warn(env, "%s", degraded.Message)
		}
		return p.Line(net, "%s: attached; nodes: %s", net.Name, healthyOf(net.Properties.healthyNodes(), net.Properties.NodeCount))
	}
	return c
}

// readTrustFile returns a trust file as an attachment has it.
func readTrustFile(env *command.Env, name string) (string, error) {
	trust, err := command.ReadPolicy(env, name)
	if err != nil {
		return "", err
	}
	text, err := trust.Encode()
	return string(text), err
}

// awaitFirstProof returns a network once the server has polled it with its present attachment, so that the next
// command finds that state.
func awaitFirstProof(ctx context.Context, cl *armclient.Client, path string) (*networkResource, error) {
	for {
		var got struct { // networkProperties has no revisions, because users get it as output, and save it in files
			networkResource
			Properties struct {
				networkProperties
				Revision         int64 `json:"revision"`
				ObservedRevision int64 `json:"observedRevision"`
			} `json:"properties"`
		}
		_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &got)
		if err != nil {
			return nil, err
		}
		proven := got.Properties.condition(model.ConditionHistoryProven)
		isPolled := proven.Status != "Unknown" || proven.Message != ""
		if isPolled && got.Properties.ObservedRevision == got.Properties.Revision {
			net := got.networkResource
			net.Properties = got.Properties.networkProperties
			return &net, nil
		}
		err = ctxtime.Sleep(ctx, attachPause)
		if err != nil {
			return nil, err
		}
	}
}
