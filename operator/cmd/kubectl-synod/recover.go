package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"

	"synod/internal/base/hint"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func newRecover(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "recover [NETWORK]", Short: "Recover a network that lost the majority of its nodes",
		Long: `Stops the remaining nodes, and starts the service from the longest ledger on the
disks, with the same address and a new identity. Members or their keepers then
open it.

` + model.RecoveryWarning + `
` + model.SealedResumeWarning + `

If a majority of the nodes can return, wait for them: the network then keeps its
identity, and nobody has to act.

A network that reports DisksFound, as after a restore of its namespace, also waits
for this command.
` + model.FoundDisksWarning + `

Without --yes, the name of the network must be typed on standard input.`,
		Args: args(0, 1),
	}
	noWait := waitFlag(c)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	c.RunE = func(cmd *cobra.Command, given []string) error {
		cl, n, err := p.network(cmd.Context(), given)
		if err != nil {
			return err
		}
		statusAge := cl.ageOf(cmd.Context(), n, time.Now())
		fmt.Fprint(p.errors, statusAge.warning())
		available := model.Condition{}
		for _, one := range n.Status.Conditions {
			if one.Type == model.ConditionAvailable && statusAge.old == "" {
				available.Reason, available.Message = one.Reason, one.Message
			}
		}
		if slices.Contains([]string{"Serving", "Endpoint", "ServiceOpening", model.ReasonTooFewVoters}, available.Reason) {
			fmt.Fprintf(p.out, "%s has the majority of its nodes: no recovery is needed\n", n.Name)
			return nil
		}
		if hasFoundDisks(n) {
			fmt.Fprintf(p.errors, "%s has found disks that it did not create.\n%s\n%s\n", n.Name, model.FoundDisksWarning, model.RecoveryWarning)
		} else {
			p.warn(n, cmp.Or(available.Message, available.Reason, "its state is not known"))
		}
		// The status of a restored network does not say whether members have allowed it.
		fmt.Fprintln(p.errors, model.SealedResumeWarning)
		kept := meta.FindStatusCondition(n.Status.Conditions, model.ConditionDisksKept)
		if kept != nil {
			fmt.Fprintln(p.errors, wrap("", "The recovery does not read all disks: "+kept.Message, ""))
		}
		if !*yes {
			err = p.confirm(n.Name, "recover it")
			if err != nil {
				return err
			}
		}
		return p.operate(cmd.Context(), cl, n, model.KindRecover, nil, *noWait)
	}
	return c
}

// hasFoundDisks also believes an old status, because only a person ends this state.
func hasFoundDisks(n *v1alpha1.Network) bool {
	c := meta.FindStatusCondition(n.Status.Conditions, model.ConditionAvailable)
	return c != nil && c.Reason == model.ReasonDisksFound
}

// warn shows what is lost.
func (p *session) warn(n *v1alpha1.Network, why string) {
	fmt.Fprintf(p.errors, "%s does not serve: %s\n", n.Name, why)
	for _, node := range n.Status.Nodes {
		if node.Health != model.HealthOk {
			fmt.Fprintf(p.errors, "  %s: %s\n", node.Pod, cmp.Or(node.Reason, node.Health))
		}
	}
	fmt.Fprintf(p.errors, "A recovery abandons these nodes and stops the others.\n%s\nAfterwards, kubectl synod status names them.\n", model.RecoveryWarning)
}

// confirm has the user type the name of the network.
func (p *session) confirm(network, purpose string) error {
	fmt.Fprintf(p.errors, "Type the name of the network to %s: ", purpose)
	line := make([]byte, 256)
	count, err := p.in.Read(line)
	if typed := strings.TrimSpace(string(line[:count])); typed != network {
		if typed == "" && err != nil {
			err = fmt.Errorf("no name was typed, and nothing was changed: %w", err)
		} else {
			err = fmt.Errorf("%q is not %q: nothing was changed", typed, network)
		}
		return hint.Add(err, "use --yes in scripts")
	}
	return nil
}
