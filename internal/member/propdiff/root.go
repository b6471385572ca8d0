package propdiff

import "synod/internal/store/tables"

// What voters read about a lasting root.
const (
	rootKnown = "A lasting root keeps its key through recoveries. Each node that has ever had that key, and whoever has had enough recovery shares, " +
		"can pose as this service to the root's clients, even after a recovery. Only a new root in each client ends that."
	rootBlind = "Clients that trust only the root, such as curl, notice neither a rollback nor a second service that a host keeps running. " +
		"Synod's own clients do not use the root, and keep their checks."
	rootEnds = "Clients that trust only the present root stop working until they get another certificate."
)

// RootWarnings says in sentences what a proposal about the lasting root costs.
func RootWarnings(body []byte) (all []string) {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	sets, ends := false, false
	for _, a := range actions {
		isSet := a.Name == "set_lasting_root"
		sets = sets || isSet
		ends = ends || a.Name == "remove_lasting_root" || (isSet && argumentsOf(a)["replace"] == true)
	}
	if sets {
		all = append(all, rootKnown, rootBlind)
	}
	if ends {
		all = append(all, rootEnds)
	}
	return all
}
