package azure

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// id returns the network that the path names.
func (c *call) id() model.NetworkID {
	return model.NetworkID{Subscription: c.params["subscription"], Group: c.params["group"], Name: c.params["name"]}
}

// findNetwork returns the network of the path, or model.ErrNotFound.
func (s *Server) findNetwork(c *call) (model.Network, error) {
	n, err := s.Store.Network(c.r.Context(), c.id())
	if err == nil && !c.sees(n.Desired) {
		return model.Network{}, model.ErrNotFound
	}
	return n, err
}

// network returns the network of the path, or an *Error that names the missing resource as ARM
// does.
func (s *Server) network(c *call) (model.Network, error) {
	id := c.id()
	n, err := s.findNetwork(c)
	if !errors.Is(err, model.ErrNotFound) {
		return n, err
	}
	if _, err := s.group(c); err != nil {
		return model.Network{}, err
	}
	return model.Network{}, errorf(http.StatusNotFound, CodeNotFound, "",
		"The Resource '%s/%s' under resource group '%s' was not found.", c.typeOf(n.Desired), id.Name, id.Group)
}

// precondition reads If-Match and If-None-Match.
func (c *call) precondition() (model.Precondition, error) {
	var p model.Precondition
	p.Match = strings.TrimSpace(c.r.Header.Get("If-Match"))
	switch none := strings.TrimSpace(c.r.Header.Get("If-None-Match")); none {
	case "":
	case "*":
		p.NoneMatch = true
	default:
		return p, errorf(http.StatusBadRequest, CodeInvalidHeader, "If-None-Match", "Unsupported If-None-Match header. Use *, or omit the header.")
	}
	if p.Match != "" && p.Match != "*" && (len(p.Match) < 2 || p.Match[0] != '"' || p.Match[len(p.Match)-1] != '"' || strings.Contains(p.Match, ",")) {
		return p, errorf(http.StatusBadRequest, CodeInvalidHeader, "If-Match", "Invalid If-Match header. Use one ETag with its quotation marks, or *.")
	}
	return p, nil
}

func (s *Server) getNetwork(c *call, n model.Network) (*api.Network, error) {
	c.w.Header().Set("ETag", n.ETag)
	return new(s.output(c, n)), nil
}

func (s *Server) headNetwork(c *call) error {
	n, err := s.network(c)
	if err != nil {
		return err
	}
	c.w.Header().Set("ETag", n.ETag)
	return c.empty(http.StatusNoContent)
}

// groupForNetwork returns the group for a new or changed network. It checks the name of the
// network, and that the subscription has registered the provider.
func (s *Server) groupForNetwork(c *call, id model.NetworkID) (model.Group, error) {
	if err := checkID(id); err != nil {
		return model.Group{}, err
	}
	g, err := s.group(c)
	if err != nil {
		return model.Group{}, err
	}
	return g, s.checkRegistered(c)
}

// putNetwork creates or changes a network. It always responds with 201 with an operation, even if there
// is nothing to do, because all clients accept this response. A repeated request gets the operation
// that is already running.
func (s *Server) putNetwork(c *call) (*api.Network, error) {
	id := c.id()
	g, err := s.groupForNetwork(c, id)
	if err != nil {
		return nil, err
	}
	cond, err := c.precondition()
	if err != nil {
		return nil, err
	}
	var in api.NetworkRequest
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	old, err := s.Store.Network(c.r.Context(), id)
	exists := err == nil
	if err != nil && !errors.Is(err, model.ErrNotFound) {
		return nil, err
	}
	if err := cond.Check(old, exists); err != nil {
		return nil, err
	}
	if !exists && g.Deleting {
		return nil, errorf(http.StatusConflict, model.CodeGroupBeingDeleted, "", "The resource group %q is being deleted.", g.Name)
	}
	if in.Location == "" {
		return nil, errorf(http.StatusBadRequest, CodeLocationRequired, "location", "The location property is required for this definition.")
	}
	n := old
	if !exists {
		n = model.Network{ID: model.NetworkID{Subscription: id.Subscription, Group: g.Name, Name: id.Name}, Location: normalLocation(in.Location), Desired: s.newDesired()}
		if c.route.ofLedgers() {
			n.Desired.Kind = model.KindLedger
		}
		if err := s.checkLocation(n.Location, "location"); err != nil {
			return nil, err
		}
	}
	return s.writeNetwork(c, n, in, exists, cond)
}

// patchNetwork changes a network by a JSON merge patch (RFC 7396).
func (s *Server) patchNetwork(c *call) (*api.Network, error) {
	cond, err := c.precondition()
	if err != nil {
		return nil, err
	}
	n, err := s.network(c)
	if err != nil {
		return nil, err
	}
	if err := cond.Check(n, true); err != nil {
		return nil, err
	}
	var in api.NetworkRequest
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	return s.writeNetwork(c, n, in, true, cond)
}

// triesMax bounds the attempts of a write that conflicts with other writes.
const triesMax = 5

// writeNetwork applies the changes in to n, and starts an operation if the nodes have to change. If
// another write came first, and the request has no precondition, it reads the network again and
// retries.
func (s *Server) writeNetwork(c *call, n model.Network, in api.NetworkRequest, exists bool, cond model.Precondition) (*api.Network, error) {
	for try := 1; ; try++ {
		out, err := s.tryWriteNetwork(c, n, in, exists, cond)
		lost := ErrorOf(err)
		if cond != (model.Precondition{}) || try == triesMax || lost == nil || lost.Code != model.CodePreconditionFailed {
			return out, err
		}
		now, err := s.Store.Network(c.r.Context(), n.ID)
		if err != nil && !errors.Is(err, model.ErrNotFound) {
			return nil, err
		}
		if exists = err == nil; exists {
			n = now
		} else if c.r.Method == http.MethodPatch {
			_, err := s.network(c)
			return nil, err
		}
	}
}

func (s *Server) tryWriteNetwork(c *call, n model.Network, in api.NetworkRequest, exists bool, cond model.Precondition) (*api.Network, error) {
	if !c.sees(n.Desired) {
		return nil, otherType(n)
	}
	if in.Location != "" && normalLocation(in.Location) != n.Location {
		return nil, errorf(http.StatusConflict, CodeInvalidLocation, "location",
			"The network is in %q, and its location cannot change. To move it, make a backup, delete the network, and restore it in the other location.", n.Location)
	}
	if n.Desired.Deleted {
		return nil, errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The network %q is being deleted.", n.ID.Name)
	}
	before := n.Desired
	err := s.allowPolicy(c, before.Backup, in.Properties.Backup)
	if err != nil {
		return nil, err
	}
	var f api.Faults
	put := c.r.Method == http.MethodPut
	if put {
		n.Tags = nil // a PUT replaces all tags
	}
	n.Tags = applyTags(n.Tags, in.Tags, &f)
	// A client may send back a state that it has read, and that nobody can ask for.
	state := in.Properties.RunningState
	wasRead := state == n.Status.RunningState || state == model.RunningUnknown
	if exists && wasRead && state != model.RunningActive && state != model.RunningPaused {
		in.Properties.RunningState = ""
	}
	s.applyProperties(&n.Desired, in.Properties, c.isOwnVersion(), exists, n.EverServed(), &f)
	if n.Desired.Backup.Target != before.Backup.Target {
		n.Desired.Backup.ChosenBy = chooserOf(c.principal, n.Desired.Backup.Target)
	}
	if exists {
		keepCurve(&n, before, put, &f)
	}
	s.checkApplication(c, n, before, &f)
	checkChoice(before.AfterReboot, n, &f)
	checkShares(c, n, before.Members, in.Properties, put, &f)
	err = cmp.Or(checkAttachedChange(before, n), f.Err())
	if err != nil {
		return nil, err
	}
	// The stored state must still be the one that the request was compared with.
	if exists && cond.Match == "" {
		cond.Match = n.ETag
	}
	if !exists {
		cond.NoneMatch, cond.NetworksMax = true, s.NetworksMax
	}
	n.ModifiedBy = c.principal.Name
	op := &model.Operation{Kind: model.KindUpdate, RequestedBy: c.principal.Name, RequestID: c.requestID}
	switch {
	case !exists || !n.EverServed() && put:
		op.Kind = model.KindCreate
	case reflect.DeepEqual(before.WithPoliciesOf(n.Desired), n.Desired):
		op = nil
	}
	if op != nil {
		if err := n.CheckOldNodes(op.Kind); err != nil {
			return nil, err
		}
	}
	if exists && put {
		running, err := s.Store.RunningOperation(c.r.Context(), n.ID)
		if err != nil {
			return nil, err
		}
		if running != nil && !running.IsEarlyBackup() && reflect.DeepEqual(before, n.Desired) { // the same request again
			stored, err := s.Store.PutDesired(c.r.Context(), n, cond, nil)
			if err != nil {
				return nil, err
			}
			return s.accepted(c, stored, *running)
		}
	}
	if op != nil && op.Kind == model.KindCreate {
		n.Desired.RestoreFrom = nil // left by a failed restore
	}
	stored, err := s.Store.PutDesired(c.r.Context(), n, cond, op)
	if err == nil && !exists {
		err = s.endEarlierRoles(context.WithoutCancel(c.r.Context()), c.principal, stored.ID)
	}
	if err != nil {
		return nil, err
	}
	if put && op == nil {
		op = &model.Operation{Kind: model.KindUpdate, Network: stored.ID, Status: model.OperationSucceeded, RequestedBy: c.principal.Name, RequestID: c.requestID}
		if err := s.Store.StartOperation(c.r.Context(), op); err != nil {
			return nil, err
		}
	}
	if op == nil {
		c.w.Header().Set("ETag", stored.ETag)
		return with(c, http.StatusOK, s.output(c, stored)), nil
	}
	return s.accepted(c, stored, *op)
}

// accepted responds to a request that started an operation: a PUT with 201, others with 202. The clients
// of ledgers do not accept 202 for a PATCH.
func (s *Server) accepted(c *call, n model.Network, op model.Operation) (*api.Network, error) {
	s.linkToOperation(c, n, op)
	c.w.Header().Set("ETag", n.ETag)
	c.w.Header().Set("x-ms-async-operation-timeout", "PT10M")
	status := http.StatusAccepted
	if c.r.Method == http.MethodPut || c.route.ofLedgers() {
		status = http.StatusCreated
	}
	return with(c, status, s.output(c, n)), nil
}

// deleteNetwork deletes a network. It responds as Azure did: status 202, the body null, and the same
// address in both headers.
func (s *Server) deleteNetwork(c *call) error {
	cond, err := c.precondition()
	if err != nil {
		return err
	}
	in, err := c.deleteInput()
	if err != nil {
		return err
	}
	n, err := s.findNetwork(c)
	if errors.Is(err, model.ErrNotFound) {
		if cond.Match != "" {
			return cond.Check(n, false)
		}
		return c.empty(http.StatusNoContent)
	}
	if err != nil {
		return err
	}
	if err := cond.Check(n, true); err != nil {
		return err
	}
	op, err := s.startDelete(c, n, in)
	if err != nil {
		return err
	}
	s.linkToOperation(c, n, op)
	c.w.Header().Set("Location", c.w.Header().Get("Azure-AsyncOperation"))
	c.w.Header().Set("x-ms-async-operation-timeout", "PT5M")
	return c.respond(http.StatusAccepted, nil)
}

// FinalBackupDays returns for how many days a deletion keeps a final backup, or 0 if it makes none.
func (s *Server) FinalBackupDays() int {
	if s.Deleted == nil {
		return 0
	}
	return model.FinalBackupDays
}

// deleteInput reads the query of a deletion.
func (c *call) deleteInput() (model.DeleteInput, error) {
	skip := strings.ToLower(c.query.Get("skipfinalbackup"))
	if skip != "" && skip != "true" && skip != "false" {
		return model.DeleteInput{}, errorf(http.StatusBadRequest, CodeInvalidParameter, "skipFinalBackup", "Invalid skipFinalBackup: %.20q. Use true or false.", skip)
	}
	return model.DeleteInput{SkipFinalBackup: skip == "true"}, nil
}

// startDelete starts the deletion of n, or returns the one that is already running.
func (s *Server) startDelete(c *call, n model.Network, in model.DeleteInput) (model.Operation, error) {
	if n.Desired.DeleteProtection {
		return model.Operation{}, errorf(http.StatusConflict, CodeScopeLocked, "properties.deleteProtection",
			"The network %q is protected from deletion. Switch deleteProtection off first (synod network update %s --delete-protection=false).", n.ID.Name, n.ID.Name)
	}
	running, err := s.Store.RunningOperation(c.r.Context(), n.ID)
	if err != nil {
		return model.Operation{}, err
	}
	if running != nil && running.Kind == model.KindDelete && !running.CancelRequested {
		var began model.DeleteInput
		_ = json.Unmarshal(running.Input, &began) // it may have none
		if began != in && s.Deleted != nil {
			return model.Operation{}, errorf(http.StatusConflict, model.CodeOperationNotAllowed, "skipFinalBackup",
				"The network %q is already being deleted, with the other choice about its final backup. Wait until that ends, or cancel it (synod operation cancel %s).", n.ID.Name, running.ID)
		}
		return *running, nil
	}
	input, err := json.Marshal(in)
	if err != nil {
		return model.Operation{}, err
	}
	n.Desired.Deleted, n.ModifiedBy = true, c.principal.Name
	op := model.Operation{Kind: model.KindDelete, Input: input, RequestedBy: c.principal.Name, RequestID: c.requestID}
	_, err = s.Store.PutDesired(c.r.Context(), n, model.Precondition{Match: n.ETag}, &op)
	return op, err
}

// listNetworks lists the networks of a group or a subscription that the caller may read.
func (s *Server) listNetworks(c *call) (*api.List[api.Network], error) {
	f := model.Filter{Subscription: c.params["subscription"], Group: c.params["group"]}
	if f.Group != "" {
		if _, err := s.group(c); err != nil {
			return nil, err
		}
	} else if _, err := s.findSubscription(c); err != nil {
		return nil, err
	}
	size, after, err := c.paging(s.PageSize)
	if err != nil {
		return nil, err
	}
	wanted, err := parseFilter(c.query.Get("$filter"))
	if err == nil {
		err = expand(new(api.Network), c.query.Get("$expand")) // checked even if the list is empty
	}
	if err != nil {
		return nil, err
	}
	readable, err := s.readable(c.r.Context(), c.principal)
	if err != nil {
		return nil, err
	}
	out := api.ListOf[api.Network]()
	f.After, f.Limit = after, size+1
	for {
		found, err := s.Store.Networks(c.r.Context(), f)
		if err != nil {
			return nil, err
		}
		for _, n := range found {
			f.After = n.ID.Name
			if !readable(n.ID.ResourceID()) || !c.sees(n.Desired) || !wanted.matches(c.listedNetwork(n)) {
				continue
			}
			// The next page begins after a name, which networks in several namespaces can have.
			if len(out.Value) >= size && !strings.EqualFold(n.ID.Name, after) {
				out.NextLink = c.nextLink(after)
				return out, nil
			}
			one := s.output(c, n)
			if err := expand(&one, c.query.Get("$expand")); err != nil {
				return nil, err
			}
			out.Value = append(out.Value, one)
			after = n.ID.Name
		}
		if len(found) < f.Limit {
			return out, nil
		}
	}
}

func (c *call) listedNetwork(n model.Network) *listed {
	return &listed{
		name: n.ID.Name, group: n.ID.Group, kind: c.typeOf(n.Desired), location: n.Location, subscription: n.ID.Subscription, tags: n.Tags,
		ledgerType: cmp.Or(n.Desired.LedgerType(), model.LedgerPublic), // Azure's samples for managedCCFs filter by Public
	}
}

// pageSizeMax bounds $top.
const pageSizeMax = 1000

// paging returns the number of elements of the page, and the name after which the page begins.
func (c *call) paging(size int) (n int, after string, err error) {
	if top := c.query.Get("$top"); top != "" {
		if size, err = strconv.Atoi(top); err != nil || size < 1 || size > pageSizeMax {
			return 0, "", errorf(http.StatusBadRequest, CodeInvalidParameter, "$top", "Invalid $top: %.20q. Use a number from 1 to %d.", top, pageSizeMax)
		}
	}
	token, err := base64.RawURLEncoding.DecodeString(c.query.Get("$skiptoken"))
	if err != nil || len(token) > 0 && checkID(model.NetworkID{Subscription: "s", Group: string(token)}) != nil {
		return 0, "", errorf(http.StatusBadRequest, CodeInvalidParameter, "$skiptoken", "Invalid $skiptoken. Use the nextLink of the previous page without changes.")
	}
	return size, string(token), nil
}

func (c *call) nextLink(after string) string {
	query := maps.Clone(c.query)
	query.Set("$skiptoken", base64.RawURLEncoding.EncodeToString([]byte(after)))
	return c.link(c.r.URL.EscapedPath()) + "?" + query.Encode()
}

// checkName reports whether a name is valid and available for a network.
func (s *Server) checkName(c *call) (*api.NameAvailability, error) {
	if _, err := s.findSubscription(c); err != nil {
		return nil, err
	}
	var in api.NameRequest
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	var out api.NameAvailability
	switch {
	case in.Name == nil:
		return nil, errorf(http.StatusBadRequest, model.CodeInvalidContent, "name", "The name property is required: the name to check.")
	case in.Type != nil && !strings.EqualFold(*in.Type, model.NetworkType) && !strings.EqualFold(*in.Type, model.LedgerResourceType):
		return nil, errorf(http.StatusBadRequest, model.CodeInvalidContent, "type", "The type must be %s or %s.", model.NetworkType, model.LedgerResourceType)
	case checkID(model.NetworkID{Subscription: "s", Name: *in.Name}) != nil || *in.Name == "":
		out.Reason, out.Message = "Invalid", invalidName(*in.Name)
	default:
		_, err := s.Store.NetworkNamed(c.r.Context(), *in.Name)
		switch {
		case err == nil:
			out.Reason, out.Message = "AlreadyExists", "Another network has this name. Names are unique on this server."
		case errors.Is(err, model.ErrNotFound):
			out.Available = true
		default:
			return nil, err
		}
	}
	return &out, nil
}
