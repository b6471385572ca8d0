package resources

import (
	"encoding/json"
	"slices"

	"synod/internal/managed/model"
)

// retiresOnlyCopy reports whether a replacement needs the same explicit choice as in the management API, and lacks it.
func retiresOnlyCopy(status model.Status, input json.RawMessage) bool {
	var in model.ReplaceInput
	err := json.Unmarshal(input, &in)
	isChosen := err == nil && in.Force
	return !isChosen && slices.ContainsFunc(status.Nodes, func(node model.NodeStatus) bool {
		return node.Ordinal == in.Ordinal && model.Network{Status: status}.HasOnlyCopy(node)
	})
}
