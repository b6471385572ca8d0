package azure

import (
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// findSubscription returns the subscription of the path, or an *Error with status 404.
func (s *Server) findSubscription(c *call) (model.Subscription, error) {
	all, err := s.Store.Subscriptions(c.r.Context())
	if err != nil {
		return model.Subscription{}, err
	}
	for _, one := range all {
		if strings.EqualFold(one.ID, c.params["subscription"]) {
			return one, nil
		}
	}
	return model.Subscription{}, errorf(http.StatusNotFound, CodeSubscriptionNotFound, "",
		"The subscription '%s' could not be found. To create it, create a resource group in it. Or use this server's default subscription, %s.", c.params["subscription"], model.DefaultSubscription)
}

// group returns the resource group of the path.
func (s *Server) group(c *call) (model.Group, error) {
	g, err := s.Store.Group(c.r.Context(), c.params["subscription"], c.params["group"])
	if !errors.Is(err, model.ErrNotFound) {
		return g, err
	}
	if _, err := s.findSubscription(c); err != nil {
		return model.Group{}, err
	}
	return model.Group{}, errorf(http.StatusNotFound, api.CodeGroupNotFound, "", "Resource group '%s' could not be found.", c.params["group"])
}

type subscriptionOutput struct {
	ID       string `json:"id"`
	Plain    string `json:"subscriptionId"`
	TenantID string `json:"tenantId"`
	Name     string `json:"displayName"`
	State    string `json:"state"`
	Policies struct {
		Placement string `json:"locationPlacementId"`
		Quota     string `json:"quotaId"`
		Spending  string `json:"spendingLimit"`
	} `json:"subscriptionPolicies"`
	Source string `json:"authorizationSource"`
}

func subscriptionOf(one model.Subscription) subscriptionOutput {
	out := subscriptionOutput{ID: "/subscriptions/" + one.ID, Plain: one.ID, TenantID: tenantID, Name: one.Name, State: "Enabled", Source: "RoleBased"}
	out.Policies.Spending = "Off"
	return out
}

// tenantID is the ID of the only tenant.
const tenantID = "00000000-0000-0000-0000-000000000000"

type tenant struct {
	Name     string `json:"displayName"`
	ID       string `json:"id"`
	Category string `json:"tenantCategory"`
	TenantID string `json:"tenantId"`
}

func (s *Server) tenants(*call) (*api.List[tenant], error) {
	return api.ListOf(tenant{Name: "Synod", ID: "/tenants/" + tenantID, Category: "Home", TenantID: tenantID}), nil
}

func (s *Server) subscriptions(c *call) (*api.List[subscriptionOutput], error) {
	all, err := s.Store.Subscriptions(c.r.Context())
	if err != nil {
		return nil, err
	}
	roles, err := s.rolesOf(c.r.Context(), c.principal)
	if err != nil {
		return nil, err
	}
	out := api.ListOf[subscriptionOutput]()
	for _, one := range all {
		if model.Holds(roles, model.Anywhere, "/subscriptions/"+one.ID) {
			out.Value = append(out.Value, subscriptionOf(one))
		}
	}
	return out, nil
}

func (s *Server) subscription(c *call) (*subscriptionOutput, error) {
	one, err := s.findSubscription(c)
	if err != nil {
		return nil, err
	}
	return new(subscriptionOf(one)), nil
}

type location struct {
	DisplayName  string `json:"displayName"`
	ID           string `json:"id"`
	Name         string `json:"name"`
	RegionalName string `json:"regionalDisplayName"`
	Type         string `json:"type"`
}

func (s *Server) locations(c *call) (*api.List[location], error) {
	one, err := s.findSubscription(c)
	if err != nil {
		return nil, err
	}
	out := api.ListOf[location]()
	for _, l := range s.locationList() {
		out.Value = append(out.Value, location{
			DisplayName: l, ID: "/subscriptions/" + one.ID + "/locations/" + normalLocation(l), Name: normalLocation(l), RegionalName: l, Type: "Region",
		})
	}
	return out, nil
}

func (s *Server) locationList() []string {
	if len(s.Locations) == 0 {
		return []string{"local", "southcentralus", "westeurope"}
	}
	return s.Locations
}

type groupOutput struct {
	ID         string            `json:"id"`
	Name       string            `json:"name"`
	Type       string            `json:"type"`
	Location   string            `json:"location"`
	Tags       map[string]string `json:"tags,omitempty"`
	Properties struct {
		State string `json:"provisioningState"`
	} `json:"properties"`
}

func groupOf(g model.Group) groupOutput {
	out := groupOutput{ID: g.ID(), Name: g.Name, Type: "Microsoft.Resources/resourceGroups", Location: g.Location, Tags: g.Tags}
	out.Properties.State = model.StateSucceeded
	if g.Deleting {
		out.Properties.State = model.StateDeleting
	}
	return out
}

func listedGroup(g model.Group) *listed {
	return &listed{name: g.Name, group: g.Name, kind: "Microsoft.Resources/resourceGroups", location: g.Location, subscription: g.Subscription, tags: g.Tags}
}

type groupInput struct {
	Location *string            `json:"location,omitempty"`
	Tags     map[string]*string `json:"tags,omitempty"`
}

func (s *Server) putGroup(c *call) (*groupOutput, error) {
	g := model.Group{Subscription: c.params["subscription"], Name: c.params["group"]}
	if err := checkID(model.NetworkID{Subscription: g.Subscription, Group: g.Name}); err != nil {
		return nil, err
	}
	var in groupInput
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if in.Location == nil || *in.Location == "" {
		return nil, errorf(http.StatusBadRequest, CodeLocationRequired, "location", "The location property is required for this definition.")
	}
	g.Location = normalLocation(*in.Location)
	if err := s.checkLocation(g.Location, "location"); err != nil {
		return nil, err
	}
	var f api.Faults
	g.Tags = applyTags(nil, in.Tags, &f)
	if err := f.Err(); err != nil {
		return nil, err
	}
	created, err := s.Store.PutGroup(c.r.Context(), g)
	if err != nil {
		return nil, err
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
	}
	return with(c, status, groupOf(g)), nil
}

func (s *Server) patchGroup(c *call) (*groupOutput, error) {
	g, err := s.group(c)
	if err != nil {
		return nil, err
	}
	var in groupInput
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	var f api.Faults
	g.Tags = applyTags(g.Tags, in.Tags, &f)
	if err := f.Err(); err != nil {
		return nil, err
	}
	if _, err := s.Store.PutGroup(c.r.Context(), g); err != nil {
		return nil, err
	}
	return new(groupOf(g)), nil
}

func (s *Server) getGroup(c *call) (*groupOutput, error) {
	g, err := s.group(c)
	if err != nil {
		return nil, err
	}
	return new(groupOf(g)), nil
}

func (s *Server) headGroup(c *call) error {
	if _, err := s.group(c); err != nil {
		return err
	}
	return c.empty(http.StatusNoContent)
}

func (s *Server) listGroups(c *call) (*api.List[groupOutput], error) {
	if _, err := s.findSubscription(c); err != nil {
		return nil, err
	}
	all, err := s.Store.Groups(c.r.Context(), c.params["subscription"])
	if err != nil {
		return nil, err
	}
	roles, err := s.rolesOf(c.r.Context(), c.principal)
	if err != nil {
		return nil, err
	}
	size, after, err := c.paging(len(all) + 1)
	if err != nil {
		return nil, err
	}
	wanted, err := parseFilter(c.query.Get("$filter"))
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b model.Group) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	out, last := api.ListOf[groupOutput](), ""
	for _, g := range all {
		if strings.ToLower(g.Name) <= strings.ToLower(after) || !model.Holds(roles, model.Anywhere, g.ID()) || !wanted.matches(listedGroup(g)) {
			continue
		}
		if len(out.Value) == size {
			out.NextLink = c.nextLink(last)
			break
		}
		out.Value, last = append(out.Value, groupOf(g)), g.Name
	}
	return out, nil
}

// deleteGroup deletes the networks of a group, and then the group. It deletes nothing if one of the
// networks is protected.
func (s *Server) deleteGroup(c *call) error {
	in, err := c.deleteInput()
	if err != nil {
		return err
	}
	g, err := s.group(c)
	if err != nil {
		return err
	}
	inside, err := s.Store.Networks(c.r.Context(), model.Filter{Subscription: g.Subscription, Group: g.Name})
	if err != nil {
		return err
	}
	for _, n := range inside {
		if n.Desired.DeleteProtection {
			return errorf(http.StatusConflict, CodeScopeLocked, "", "The network %q in this group is protected from deletion. Switch deleteProtection off first (synod network update %s --delete-protection=false).", n.ID.Name, n.ID.Name)
		}
	}
	if err := s.Store.MarkGroup(c.r.Context(), g, true); err != nil {
		return err
	}
	for _, n := range inside {
		if _, err := s.startDelete(c, n, in); err != nil {
			return err
		}
	}
	c.w.Header().Set("Location", c.groupResultLink(g))
	c.w.Header().Set("Retry-After", "1")
	return c.empty(http.StatusAccepted)
}

func (c *call) groupResultLink(g model.Group) string {
	return c.link("/subscriptions/"+g.Subscription+"/operationresults/"+base64.RawURLEncoding.EncodeToString([]byte(g.Name))) + "?api-version=" + c.version
}

// groupResult responds with the state of a group's deletion: 202 while it is running, then 200.
func (s *Server) groupResult(c *call) error {
	name, err := base64.RawURLEncoding.DecodeString(c.params["operation"])
	if err != nil {
		return errorf(http.StatusNotFound, CodeOperationNotFound, "", "Operation not found.")
	}
	g, err := s.Store.Group(c.r.Context(), c.params["subscription"], string(name))
	if errors.Is(err, model.ErrNotFound) {
		return c.empty(http.StatusOK)
	}
	if err != nil {
		return err
	}
	inside, err := s.Store.Networks(c.r.Context(), model.Filter{Subscription: g.Subscription, Group: g.Name})
	if err != nil {
		return err
	}
	for _, n := range inside {
		last, err := s.Store.Operations(c.r.Context(), n.ID, 1)
		if err != nil {
			return err
		}
		if len(last) > 0 && last[0].Kind == model.KindDelete && last[0].Error != nil {
			failure := ErrorOf(last[0].Error)
			failure.Status = http.StatusConflict
			return errors.Join(s.Store.MarkGroup(c.r.Context(), g, false), failure)
		}
	}
	if !g.Deleting {
		return errorf(http.StatusNotFound, CodeOperationNotFound, "", "The resource group %q is not being deleted.", g.Name)
	}
	c.w.Header().Set("Location", c.groupResultLink(g))
	c.w.Header().Set("Retry-After", "1")
	return c.empty(http.StatusAccepted)
}
