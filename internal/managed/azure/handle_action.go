package azure

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strconv"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// startAction starts an operation on a network and responds with 202. The header Azure-AsyncOperation has
// the address of its status, Location that of its result.
func (s *Server) startAction(c *call, n model.Network, kind string, input any) error {
	b, err := json.Marshal(input)
	if err != nil {
		return err
	}
	if n.Desired.Deleted {
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The network %q is being deleted.", n.ID.Name)
	}
	if err := n.CheckOldNodes(kind); err != nil {
		return err
	}
	op := model.Operation{Network: n.ID, Kind: kind, Input: b, RequestedBy: c.principal.Name, RequestID: c.requestID}
	if err := s.Store.StartOperation(c.r.Context(), &op); err != nil {
		return err
	}
	return s.started(c, n, op)
}

func (s *Server) started(c *call, n model.Network, op model.Operation) error {
	s.linkToOperation(c, n, op)
	c.w.Header().Set("Location", c.operationLink("operationResults", n.Location, op))
	return c.empty(http.StatusAccepted)
}

// createdNetwork returns the network of the path. It returns an error if the network has never had
// a service, because no action is possible then.
func (s *Server) createdNetwork(c *call) (model.Network, error) {
	n, err := s.network(c)
	if err == nil && !n.EverServed() {
		todo := "Wait until it is created"
		if n.Status.CreationFailed() {
			todo = "Create it again, or delete it"
		}
		err = errorf(http.StatusConflict, CodeResourceNotReady, "", "The network %q is not ready (%s). %s.", n.ID.Name, n.Status.ProvisioningState, todo)
	}
	return n, err
}

// recoverableNetwork is createdNetwork, or a network that has no service yet, but has found the disks of one.
func (s *Server) recoverableNetwork(c *call) (model.Network, error) {
	n, err := s.createdNetwork(c)
	if n.Status.HasFoundDisks() {
		return n, nil
	}
	return n, err
}

// startWith stores the desired state of a network, starts its operation, and responds with 202.
func (s *Server) startWith(c *call, n model.Network, cond model.Precondition, kind string, input any) error {
	if err := n.CheckOldNodes(kind); err != nil {
		return err
	}
	stored, op, err := s.putWith(c, n, cond, kind, input)
	if err != nil {
		return err
	}
	return s.started(c, stored, op)
}

// putWith stores the desired state of a network and starts its operation, in one transaction.
func (s *Server) putWith(c *call, n model.Network, cond model.Precondition, kind string, input any) (model.Network, model.Operation, error) {
	b, err := json.Marshal(input)
	if err != nil {
		return n, model.Operation{}, err
	}
	n.ModifiedBy = c.principal.Name
	op := model.Operation{Kind: kind, Input: b, RequestedBy: c.principal.Name, RequestID: c.requestID}
	stored, err := s.Store.PutDesired(c.r.Context(), n, cond, &op)
	return stored, op, err
}

func (s *Server) upgrade(c *call, n model.Network) error {
	cond, err := c.precondition()
	if err != nil {
		return err
	}
	var in api.OwnRequest
	if err := c.decode(&in); err != nil {
		return err
	}
	if in.Release == nil {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "release", "The release property is required: the name of a release, or empty for the server's own.")
	}
	if n.Desired.Deleted {
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The network %q is being deleted.", n.ID.Name)
	}
	var f api.Faults
	before := n.Desired
	s.applyOwn(&n.Desired, api.OwnRequest{Release: in.Release, Settings: api.Settings{UpgradeStrategy: in.UpgradeStrategy}}, true, &f)
	s.checkApplication(c, n, before, &f)
	if err := f.Err(); err != nil {
		return err
	}
	cond.Match = cmp.Or(cond.Match, n.ETag)
	return s.startWith(c, n, cond, model.KindUpgrade, model.UpgradeInput{Release: n.Desired.Release})
}

// renew renews node and service certificates now.
func (s *Server) renew(c *call, n model.Network) error {
	return s.startAction(c, n, model.KindRenew, struct{}{})
}

// recover starts the disaster recovery of a network that has lost its majority. Members complete it
// with their recovery shares. It replaces other operations. If a recovery is already running, it
// returns that one.
func (s *Server) recover(c *call, n model.Network) error {
	switch {
	case n.Status.HasFoundDisks():
	case n.Status.MadeAt.IsZero():
		return errorf(http.StatusConflict, CodeResourceNotReady, "",
			"The network %q is still being created and has no data to recover. Cancel the operation that creates it, or delete the network.", n.ID.Name)
	case n.Desired.RunningState == model.RunningPaused:
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The network %q is paused. It recovers when you resume it: synod network update %s --running-state Active.", n.ID.Name, n.ID.Name)
	}
	return s.startAction(c, n, model.KindRecover, struct{}{})
}

func (s *Server) replaceNode(c *call, n model.Network) error {
	if lost := n.Condition(model.ConditionAvailable); lost.Status == "False" && lost.Reason == model.ReasonQuorumLost {
		return errorf(http.StatusConflict, CodeQuorumLost, "",
			"The network %q has lost its majority (%s). Nodes can be replaced only with a majority. If the lost nodes cannot return, recover the network: synod network recover %s.",
			n.ID.Name, lost.Message, n.ID.Name)
	}
	var in api.ReplaceRequest
	err := c.decode(&in)
	if err != nil {
		return err
	}
	ordinal, err := strconv.Atoi(c.params["ordinal"])
	for _, node := range n.Status.Nodes {
		if err != nil || node.Ordinal != ordinal || node.Role == model.RoleRetired {
			continue
		}
		if !in.Force && n.HasOnlyCopy(node) {
			return errorf(http.StatusConflict, model.CodeOnlyCopy, "force",
				"Node %d has the only copy of some transactions, and the other nodes have failed to fetch them. Mend the cause in their logs first. "+
					"To retire the node anyway, set force (synod network nodes replace --force). Its files are kept.", ordinal)
		}
		return s.startAction(c, n, model.KindReplace, model.ReplaceInput{Ordinal: ordinal, Force: in.Force})
	}
	return errorf(http.StatusNotFound, CodeNotFound, "ordinal", "The network %q has no running node %.20q.", n.ID.Name, c.params["ordinal"])
}
