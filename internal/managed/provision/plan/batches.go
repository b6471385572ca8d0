package plan

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// batchConditions returns ConditionBatchesRefused if it holds, and otherwise old without it. While no node
// reports, it stays as it is, unless the network is paused.
func batchConditions(old []model.Condition, d model.Desired, o Observed) (all, kept []model.Condition) {
	if o.Headroom == nil && d.RunningState != model.RunningPaused {
		return nil, old
	}
	var refusals []string
	for _, n := range o.Nodes {
		if n.Alive && n.RefusedBatchStatus != 0 {
			refusals = append(refusals, fmt.Sprintf("node %d with the status %d", n.Ordinal, n.RefusedBatchStatus))
		}
	}
	if len(refusals) == 0 {
		return nil, slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return c.Type == model.ConditionBatchesRefused })
	}
	message := fmt.Sprintf("log lines may be lost: in the last %.0f minutes, a batch was refused by %s",
		nodewire.RefusedBatchWindow.Minutes(), strings.Join(refusals, ", and by "))
	return []model.Condition{{Type: model.ConditionBatchesRefused, Status: "True", Reason: "Refused", Message: message}}, old
}
