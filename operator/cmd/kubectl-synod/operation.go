package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/uuid"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/hint"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// pollEvery is the time between two looks at work in progress.
const pollEvery = time.Second

// unseen is the time after which a missing operator is reported.
const unseen = 20 * time.Second

func newReplace(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "replace [NETWORK] NODE", Short: "Replace a node with a new one",
		Long: `Adds a new node, waits until it votes, and removes the old one with its disk. NODE
is its number or the name of its pod. Nodes that fail are replaced without this
command.`,
		Example: "  kubectl synod replace bank 2\n  kubectl synod replace bank-2",
		Args:    args(1, 2),
	}
	noWait := waitFlag(c)
	force := c.Flags().Bool("force", false, "retire the node even if the others cannot fetch transactions that only it has")
	c.RunE = func(cmd *cobra.Command, given []string) error {
		node := given[len(given)-1]
		if i := strings.LastIndexByte(node, '-'); i > 0 && len(given) == 1 {
			given = []string{node[:i], node}
		}
		cl, n, err := p.network(cmd.Context(), given[:len(given)-1])
		if err != nil {
			return err
		}
		ordinal, err := strconv.ParseUint(strings.TrimPrefix(node, n.Name+"-"), 10, 31)
		if err != nil {
			return usageError{hint.Add(fmt.Errorf("%.80q is not a node of %s", node, n.Name), "kubectl synod status shows the nodes")}
		}
		input := map[string]any{"ordinal": ordinal}
		if *force {
			input["force"] = true
		}
		return p.operate(cmd.Context(), cl, n, model.KindReplace, input, *noWait)
	}
	return c
}

func newRenew(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "renew [NETWORK]", Short: "Renew the certificates of a network",
		Long: "Renews the certificates of the service and of all nodes. The operator does this itself\nafter two thirds of their validity. Keys stay the same.",
		Args: args(0, 1),
	}
	noWait := waitFlag(c)
	c.RunE = func(cmd *cobra.Command, given []string) error {
		cl, n, err := p.network(cmd.Context(), given)
		if err != nil {
			return err
		}
		return p.operate(cmd.Context(), cl, n, model.KindRenew, nil, *noWait)
	}
	return c
}

func waitFlag(c *cobra.Command) *bool {
	return c.Flags().Bool("no-wait", false, "do not wait until it is done")
}

// operate creates an operation, and waits for its end.
func (p *session) operate(ctx context.Context, c *cluster, n *v1alpha1.Network, kind string, input any, noWait bool) error {
	op := &v1alpha1.Operation{
		ObjectMeta: metav1.ObjectMeta{Namespace: n.Namespace, Name: string(uuid.NewUUID())},
		Spec:       v1alpha1.OperationSpec{Network: n.Name, Kind: kind},
	}
	if input != nil {
		text, err := json.Marshal(input)
		if err != nil {
			return err
		}
		op.Spec.Input = &runtime.RawExtension{Raw: text}
	}
	if err := c.Create(ctx, op); err != nil {
		return err
	}
	if noWait {
		fmt.Fprintln(p.out, op.Name)
		return nil
	}
	last := ""
	err := p.wait(ctx, c, op, "sop", func() (bool, error) {
		s := &op.Status
		switch s.State {
		case model.OperationSucceeded:
			return true, nil
		case model.OperationFailed, model.OperationCanceled:
			return true, fmt.Errorf("%s %s: %s: %s", kind, n.Name, strings.ToLower(s.State), s.Message)
		}
		if step := strings.TrimSuffix(s.Step+": "+s.Message, ": "); step != last && step != "" {
			fmt.Fprintln(p.errors, step)
			last = step
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(p.out, "%s %s: done\n", kind, n.Name)
	return nil
}

// wait reads an object again and again until done returns true or an error.
func (p *session) wait(ctx context.Context, c *cluster, o client.Object, resource string, done func() (bool, error)) error {
	began, tick := time.Now(), time.NewTicker(pollEvery)
	defer tick.Stop()
	for warned := false; ; {
		if ended, err := done(); ended || err != nil {
			return err
		}
		if !warned && time.Since(began) > unseen && !seen(o) {
			fmt.Fprintf(p.errors, "The operator has not responded yet. Check that it runs: kubectl get deployments --all-namespaces -l app.kubernetes.io/name=synod\n")
			warned = true
		}
		select {
		case <-ctx.Done():
			return hint.Add(fmt.Errorf("interrupted: %w", ctx.Err()), fmt.Sprintf("the work continues: kubectl get %s %s -n %s", resource, o.GetName(), o.GetNamespace()))
		case <-tick.C:
		}
		if err := c.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
	}
}

// seen reports whether the operator has written the status of an object.
func seen(o client.Object) bool {
	switch o := o.(type) {
	case *v1alpha1.Operation:
		return o.Status.State != ""
	case *v1alpha1.Network:
		return o.Status.State != ""
	case *v1alpha1.Backup:
		return o.Status.State != ""
	}
	return true
}
