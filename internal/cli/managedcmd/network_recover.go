package managedcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// recovered is the result of `network recover`.
type recovered struct {
	Name  string `json:"name"`
	State string `json:"state"` // recovering, recovered, or unchanged: there was nothing to recover
	// Lost are the nodes that the network abandons.
	Lost      []model.NodeStatus `json:"lost"`
	Operation string             `json:"operation,omitempty"`
	Address   string             `json:"address,omitempty"`
}

func newNetworkRecover(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "recover [NAME]",
		Short: "Recover a network that lost its quorum",
		Long: `Without a quorum, a network cannot commit transactions or replace nodes. This
disaster recovery stops the remaining nodes and restarts the service from the
longest ledger, with the same address and a new identity. It cancels other
operations on the network.

Members or their keepers then vote to open the service and submit their recovery
shares; the command prints how, and who is missing. With sealed resume, or if no
member has a share, the service opens without them.

` + model.RecoveryWarning + `

A stopped node does not return, but a running node that does not respond may. If
a quorum can return, wait for it: the network then keeps its identity.

A network that reports DisksFound, as after the loss of server.db, also waits for
this command.
` + model.FoundDisksWarning + `

Without --yes, the network's name must be typed on standard input.`,
		Example: "  synod network recover bank\n  synod network recover bank --yes --no-wait",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	_, name := newNetworkControl(env, c)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	noWait := c.Flags().Bool("no-wait", false, "do not wait until the service is open")
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, _ []string) error {
		var net networkResource
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &net); err != nil {
			return err
		}
		r := recovered{Name: net.Name, State: "unchanged", Lost: []model.NodeStatus{}, Address: net.Properties.AppURI}
		reason := net.Properties.condition(model.ConditionAvailable).Reason
		if slices.Contains([]string{"Serving", "Endpoint", model.ReasonOpening, model.ReasonTooFewVoters}, reason) {
			return p.Line(r, "%s has its quorum: no recovery is needed", net.Name)
		}
		for _, node := range net.Properties.Nodes {
			if node.Role != model.RoleRetired && node.Health != model.HealthOk {
				r.Lost = append(r.Lost, node)
			}
		}
		already := model.IsRecovering(reason)
		hasFoundDisks := reason == model.ReasonDisksFound
		switch {
		case hasFoundDisks:
			explainFoundDisks(env.Stderr, &net)
		case already:
			fmt.Fprintf(env.Stderr, "%s is being recovered already%s.\n", net.Name, command.Prefixed(", and is ", net.Properties.waitsFor()))
			*yes = true
		case reason == model.ReasonPaused, net.Properties.Attached != nil:
			*yes = true // the server says what to do instead
		default:
			explainRecovery(env.Stderr, &net, r.Lost)
		}
		if !*yes {
			if err := confirm(env, "Type the network's name to recover it: ", net.Name, "nothing was changed"); err != nil {
				return err
			}
		}
		a, err := cl.Do(ctx, armclient.Call{Method: http.MethodPost, Path: path + "/recover"}, nil)
		if err != nil {
			return err
		}
		r.State, r.Operation = "recovering", operationName(a.Operation)
		if *noWait {
			return p.Line(r, "%s: is being recovered, as operation %s", net.Name, r.Operation)
		}
		// A network that has found its disks gets its address only during the recovery.
		address := func() string {
			var now networkResource
			_, _ = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &now) // after an error, the earlier address stands
			return cmp.Or(now.Properties.AppURI, r.Address)
		}
		op, err := cl.Wait(ctx, a.Operation, recoveryPrinter(ctx, env, net.Name, address, sameServer(c)))
		if err != nil {
			return operationError(err, op, a.Operation)
		}
		var result model.MessageResult
		if err := op.Result(&result); err != nil {
			return err
		}
		if result.Message != "" {
			r.State = "unchanged"
			return p.Line(r, "%s: %s", net.Name, result.Message)
		}
		r.State = "recovered"
		before := net.Properties.ServiceCertificate
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &net); err != nil {
			return err
		}
		r.Address = net.Properties.AppURI
		if hasFoundDisks {
			return p.Line(r, "%s: continues from the disks that it had found, at %s\n"+
				"Its address and its identity may have changed. To get its certificate: synod identity get --url %s --out new_cert.pem", net.Name, r.Address, hint.Quote(r.Address))
		}
		if !already && sameService(string(before), string(net.Properties.ServiceCertificate)) {
			return p.Line(r, "%s: recovered at %s, with its previous identity", net.Name, r.Address)
		}
		return p.Line(r, "%s: recovered at %s\nClients need its new identity: synod identity get --url %s --out new_cert.pem\n"+
			"Those with a trust file go on by themselves, once more than half of the members have signed: synod recovery approve", net.Name, r.Address, hint.Quote(r.Address))
	})
	return c
}

// sameService says whether two certificates are of one service: a sealed resume keeps
// the key.
func sameService(a, b string) bool {
	before, errBefore := client.ServiceIDOf([]byte(a))
	after, errAfter := client.ServiceIDOf([]byte(b))
	return errBefore == nil && errAfter == nil && before == after
}

// explainRecovery says what is lost, and what will happen.
func explainRecovery(w io.Writer, net *networkResource, lost []model.NodeStatus) {
	cond := net.Properties.condition(model.ConditionAvailable)
	fmt.Fprintf(w, "%s does not serve: %s.\n", net.Name, cmp.Or(cond.Message, cond.Reason))
	for _, node := range lost {
		fmt.Fprintf(w, "  node %d%s\n", node.Ordinal, command.Prefixed(": ", node.Reason))
	}
	fmt.Fprintln(w, "A recovery abandons these nodes and stops the others. The service restarts from the longest ledger, with a new identity.")
	fmt.Fprintln(w, model.RecoveryWarning)
	if shareholders(net) > 0 {
		fmt.Fprintln(w, "Members then vote to open it and submit their recovery shares.")
	}
}

// explainFoundDisks is explainRecovery for a network that has found disks.
func explainFoundDisks(w io.Writer, net *networkResource) {
	fmt.Fprintf(w, "%s has found disks that it did not create.\n%s\n", net.Name, model.FoundDisksWarning)
	fmt.Fprintln(w, "If the node that started the service still runs, the service keeps running. Otherwise, all nodes stop, and it restarts from the longest ledger.")
	fmt.Fprintln(w, model.RecoveryWarning)
	fmt.Fprintln(w, model.SealedResumeWarning)
}

// shareholders counts the members that the network was made with who hold recovery shares.
func shareholders(net *networkResource) (count int) {
	for _, m := range net.Properties.Members {
		if m.EncryptionKey != "" {
			count++
		}
	}
	return count
}

// recoveryPrinter is stepPrinter, and says what members are to do once it is their turn.
// server is how the managed service is named on the command line.
func recoveryPrinter(ctx context.Context, env *command.Env, name string, address func() string, server string) func(*armclient.Operation) {
	printSteps, told := stepPrinter(ctx, env), false
	return func(op *armclient.Operation) {
		printSteps(op)
		waits := slices.ContainsFunc(op.Steps, func(s armclient.Step) bool { return strings.HasPrefix(s.Name, "WaitForMembers") && s.EndedAt.IsZero() })
		if !waits || told {
			return
		}
		told = true
		fmt.Fprintf(env.Stderr, `Members must act. Each member runs, with their own keys:
  synod recovery approve --as MEMBER --url %s
On hardware, it also needs --policy with the member's trust file.
A member who has no record of the service on their machine adds --service-cert service_cert.pem, their copy from before the recovery.
A member without a copy first runs: synod identity history %s --previous service_cert.pem%s
This command waits for them. If you stop it, the recovery continues.
`, hint.Quote(address()), hint.Quote(name), server)
	}
}

// sameServer repeats the flags with which a command named the managed service.
func sameServer(cmd *cobra.Command) (text string) {
	for _, name := range []string{"server", "server-ca", "token-file", "data", "subscription", "resource-group"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			text += " --" + name + " " + hint.Quote(f.Value.String())
		}
	}
	return text
}

// confirm asks the user to type a name.
func confirm(env *command.Env, question, name, undone string) error {
	fmt.Fprint(env.Stderr, question)
	line := make([]byte, 256)
	n, err := env.Stdin.Read(line)
	got := strings.TrimSpace(string(line[:n]))
	switch {
	case got == name:
		return nil
	case got == "" && err != nil:
		err = fmt.Errorf("%s: no name was typed: %w", undone, err)
	default:
		err = fmt.Errorf("%s: %q is not %q", undone, got, name)
	}
	return hint.Add(err, "use --yes in scripts")
}
