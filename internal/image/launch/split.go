package launch

import (
	"encoding/json"
	"fmt"

	"synod/internal/node/config"
)

// Split divides a node's configuration, which may also have the keys ip and time, into a launch document and
// the node's values. Nodes with equal settings get equal documents. logLevel "" is Info.
//
// It drops the paths that the init chooses. Files must have plain names: the caller puts them into
// the disk's root. ledger.fetch_missing_files becomes true unless it is set, because a machine has
// no archive of old ledger files. Merge accepts the results.
func Split(configuration []byte, logLevel string) (document, values []byte, err error) {
	root, err := decode(configuration, config.FileSizeMax)
	if err != nil {
		return nil, nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	dropOtherCommands(root)
	if location, _ := get(root, previouslySealedKey).(string); location != "" {
		set(root, previouslySealedKey, PreviouslySealedDir)
	}
	own := takeValues(root, nil)
	if get(root, "ledger.fetch_missing_files") == nil {
		set(root, "ledger.fetch_missing_files", true)
	}
	if logLevel == "" {
		logLevel = "Info"
	}
	shared := object{"log_level": logLevel, "node": root}
	servers, ok := root["time"]
	if ok {
		shared["time"] = servers
		delete(root, "time")
	}
	document, values = indent(shared), indent(own)
	if _, err := Merge(document, values, Options{}); err != nil {
		return nil, nil, err
	}
	return document, values, nil
}

// indent writes keys in sorted order, so equal objects have equal bytes.
func indent(o object) []byte {
	text, _ := json.MarshalIndent(o, "", "  ") // cannot fail for decoded values
	return append(text, '\n')
}

// takeValues leaves the document's keys in o, and returns the node's values.
func takeValues(o object, in place) object {
	values := object{}
	for key, v := range o {
		p := in.at(key)
		who, above := p.owner()
		inner, isObject := v.(object)
		switch {
		case who == ofValues, who == ofValuesFile, p[0] == "command":
			values[key] = v
			delete(o, key)
		case who == ofInit:
			delete(o, key)
		case above && isObject:
			if taken := takeValues(inner, p); len(taken) > 0 {
				values[key] = taken
			}
			if len(inner) == 0 {
				delete(o, key)
			}
		}
	}
	return values
}
