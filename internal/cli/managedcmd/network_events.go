package managedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// event is an operation on a network, or an incident: then Kind is kindIncident, and
// Incident says more.
type event struct {
	operationResource
	Incident *model.Incident `json:"incident,omitempty"`
}

const kindIncident = "incident"

func newNetworkEvents(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "events [NAME]",
		Short: "List the events of a network: operations and lost nodes",
		Long: `Lists the operations on a network with their callers, and its incidents: lost
nodes with time and reason, the repair, and when writes worked again.`,
		Example: "  synod network events bank",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	_, name := newNetworkControl(env, c)
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, _ []string) error {
		operations, err := listOperations(ctx, cl, path)
		if err != nil {
			return err
		}
		var events []event
		for _, op := range operations {
			events = append(events, event{operationResource: op})
		}
		if err := armclient.List(ctx, cl, path+"/incidents", func(i model.Incident) error {
			events = append(events, incidentEvent(i))
			return nil
		}); err != nil {
			return err
		}
		slices.SortStableFunc(events, func(a, b event) int { return a.StartTime.Compare(b.StartTime) })
		return command.PrintList(p, events, []string{"began", "what", "state", "took", "who", "operation"}, func(e event) []string {
			last := operationID(e.Name)
			if e.Incident != nil {
				last = incidentText(*e.Incident)
			}
			return []string{e.StartTime.Local().Format(time.DateTime), e.Kind, e.Status, e.took(), e.RequestedBy, last}
		})
	})
	return c
}

// missing says whether a server knows nothing at a path.
func missing(err error) bool {
	var e *armclient.Error
	return errors.As(err, &e) && e.Status == http.StatusNotFound
}

// incidentEvent is an incident in the form of an operation, for scripts that read these.
func incidentEvent(i model.Incident) event {
	e := event{Incident: &i, operationResource: operationResource{
		Name: strconv.FormatInt(i.ID, 10), Kind: kindIncident, Status: model.OperationRunning, Steps: i.Steps, StartTime: i.BeganAt, EndTime: i.EndedAt,
	}}
	if !i.EndedAt.IsZero() {
		e.Status = "Healed"
	}
	return e
}

// incidentText says in a line what an incident was.
func incidentText(i model.Incident) string {
	lost := make([]string, len(i.Nodes))
	for k, n := range i.Nodes {
		lost[k] = fmt.Sprintf("node %d: %s", n.Ordinal, n.Why)
	}
	text := strings.Join(lost, "; ")
	estimated := ""
	if i.Unobserved {
		estimated = " (estimated: the server did not see the loss)"
	}
	switch {
	case i.WritesStoppedAt.IsZero() && i.Unobserved:
		return text + "; unknown whether writes continued: the server did not see the loss"
	case i.WritesStoppedAt.IsZero():
		return text + "; writes continued"
	case i.WritesResumedAt.IsZero():
		return text + "; no writes since " + i.WritesStoppedAt.Local().Format(time.DateTime) + estimated + runningStep(i)
	}
	return text + "; no writes for " + i.WritesResumedAt.Sub(i.WritesStoppedAt).Round(100*time.Millisecond).String() + estimated
}

// runningStep says for whom an incident waits, as the end of a line, or returns "".
func runningStep(i model.Incident) string {
	if len(i.Steps) == 0 || !i.Steps[len(i.Steps)-1].EndedAt.IsZero() {
		return ""
	}
	return command.Prefixed("; ", i.Steps[len(i.Steps)-1].Message)
}
