package tables

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// IntendedVotersKey is the key with which the first node of a founding, a recovery or a resume states in its
// node data how many voters the service is meant to have. It is no configuration key, because nodes of all releases
// accept any data, and set_node_data can change it under the constitutions of all releases.
const IntendedVotersKey = "synod_intended_voters"

// IntendedVoters returns the number that a node's data states, or 0 if it states none.
func IntendedVoters(nodeData json.RawMessage) (int, error) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(nodeData, &fields) // the data need not be an object
	value, stated := fields[IntendedVotersKey]
	if !stated {
		return 0, nil
	}
	var count int
	err := json.Unmarshal(value, &count)
	if err != nil || count < 1 {
		return 0, fmt.Errorf("%s is %.40s: use a whole number of at least 1", IntendedVotersKey, value)
	}
	return count, nil
}

// WithIntendedVoters returns a node's data that also states a number. Data that is no object moves into the field "data".
func WithIntendedVoters(nodeData json.RawMessage, count int) (json.RawMessage, error) {
	fields := map[string]json.RawMessage{}
	if len(dropNull(nodeData)) > 0 {
		err := json.Unmarshal(nodeData, &fields)
		if err != nil {
			fields = map[string]json.RawMessage{"data": nodeData}
		}
	}
	fields[IntendedVotersKey] = json.RawMessage(strconv.Itoa(count))
	return json.Marshal(fields)
}
