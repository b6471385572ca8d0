package statuscmd

import "fmt"

// checkVoters corrects the health of a service that has a quorum, but refuses users' writes because too few
// nodes vote. Scripts wait for exit code 0 before they start the missing nodes, so it is not unavailable.
func (r *report) checkVoters() {
	if r.Nodes == nil || r.Nodes.WritesWait == nil {
		return
	}
	wait := r.Nodes.WritesWait
	remedy := "start the missing nodes. If they are gone for good, scale a managed network down, or vote for a lower number with set_node_data"
	if wait.StatedBy == "" {
		remedy = "start the other hosts, or remove the seats that will stay empty"
	}
	r.Health = degraded
	r.Reason = fmt.Sprintf("reads and governance work, but %s: %s", wait, remedy)
	r.Nodes.Quorum = max(r.Nodes.Quorum, wait.Needed)
}
