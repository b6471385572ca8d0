package managedcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/ctxtime"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

func newNetworkWait(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "wait [NAME]",
		Short: "Wait until a network is created, updated, deleted or healthy",
		Long: `Waits for one of: --created, --updated (both: its state is Succeeded),
--deleted, --exists, or --healthy, which also requires every node to be healthy.

` + azureCLIHelp,
		Example: "  synod network wait bank --created\n  synod network wait bank --healthy --timeout 2m",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	f := c.Flags()
	f.Lookup("timeout").DefValue, n.timeout = "1h0m0s", time.Hour
	f.Var((*seconds)(&n.timeout), "timeout-seconds", "time limit in seconds")
	interval := f.Int("interval", 1, "seconds between two checks")
	created := f.Bool("created", false, "wait until its state is Succeeded")
	updated := f.Bool("updated", false, "wait until its state is Succeeded")
	deleted := f.Bool("deleted", false, "wait until it is deleted")
	exists := f.Bool("exists", false, "wait until it exists, in any state")
	healthy := f.Bool("healthy", false, "wait until it is available and every node is healthy")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		path, err := name.path(cmd, argv)
		if err != nil {
			return err
		}
		if !*created && !*updated && !*deleted && !*exists && !*healthy {
			return command.Usagef(cmd, "no condition to wait for: pass --created, --updated, --deleted, --exists or --healthy")
		}
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		work := workSeen{}
		told := ""
		for asked := time.Now(); ; {
			var net networkResource
			_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &net)
			gone := missing(err)
			props := &net.Properties
			n.noteNetwork(path, &net)
			switch {
			case gone && *deleted:
				return p.Line(map[string]string{"state": "gone"}, "gone")
			case err != nil && !gone:
				return err
			case !gone && (*created || *updated) && props.ProvisioningState == model.StateFailed:
				return fmt.Errorf("%s: Failed: %s", net.Name, props.condition(model.ConditionAvailable).Message)
			case !gone && (*exists ||
				(*created || *updated) && (props.ProvisioningState == model.StateSucceeded || props.ProvisioningState == "") ||
				*healthy && props.condition(model.ConditionAvailable).Status == "True" && props.healthyNodes() >= props.NodeCount && !props.lacksOperator()):
				return p.Line(net, "%s: %s", net.Name, props.state())
			}
			line := props.waitLine()
			if gone { // no error, because another command may be about to create it
				line = "the network does not exist: waiting until it is created"
			}
			if !*deleted && line != "" && line != told {
				told = line
				cmd.PrintErrln(line)
			}
			if !gone && time.Since(asked) >= workEvery {
				asked = time.Now()
				var ops api.List[operationResource]
				if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path + "/operations"}, &ops); err != nil && !missing(err) {
					return err
				}
				if work.advanced(props, ops.Value) {
					advanced(ctx)
				}
			}
			if err := ctxtime.Sleep(ctx, time.Duration(*interval)*time.Second); err != nil {
				return fmt.Errorf("still %s%s: %w", cmp.Or(props.state(), "missing"), command.Prefixed(", ", props.waitsFor()), context.Cause(ctx))
			}
		}
	}
	return c
}

// waitLine says for whom or what the network waits, or returns "". The user may be the one who has to vote, to start
// a keeper, or to free a port or a disk.
func (p *networkProperties) waitLine() string {
	members := p.condition(model.ConditionWaitingForMembers)
	available := p.condition(model.ConditionAvailable)
	switch {
	case members.Status == "True":
		return "waiting for members: " + members.Message
	case p.Waiting.ForKeepers():
		return "waiting for keepers: " + p.Waiting.Message
	case available.Status == "False":
		return command.Prefixed("not available: ", available.Message)
	}
	return ""
}

// lacksOperator reports whether the server cannot repair the network yet, as after a restore on a new machine.
func (p *networkProperties) lacksOperator() bool {
	return p.condition(model.ConditionWaitingForMembers).Reason == model.ReasonOperatorApproval ||
		p.condition(model.ConditionProgressing).Reason == model.StepActivateOperator
}

// workEvery is the time between two looks for progress.
const workEvery = time.Minute

// workSeen has the states of a network's work that a wait has seen.
type workSeen map[string]bool

// advanced reports whether an operation or a new node has reached a new state. Scheduled backups do not
// count, nor do new nodes that fail at the same point: both can go on for ever.
func (w workSeen) advanced(props *networkProperties, ops []operationResource) bool {
	before := len(w)
	for _, op := range ops {
		if n := len(op.Steps); n > 0 && op.EndTime.IsZero() && op.Kind != model.KindBackup && op.Steps[n-1].Progress != nil {
			p := op.Steps[n-1].Progress
			w[fmt.Sprint(op.Name, n, p.Work, p.Done)] = true
		}
	}
	for _, n := range props.Nodes { // healing is no operation
		if share, _, ok := strings.Cut(n.Reason, " % of "); ok {
			w[fmt.Sprint(props.healthyNodes(), share)] = true
		}
	}
	return len(w) > before
}

// seconds is a duration that is given in seconds, as the Azure CLI does.
type seconds time.Duration

func (s *seconds) String() string { return strconv.Itoa(int(time.Duration(*s) / time.Second)) }

func (s *seconds) Type() string { return "int" }

func (s *seconds) Set(text string) error {
	n, err := strconv.Atoi(text)
	*s = seconds(time.Duration(n) * time.Second)
	return err
}
