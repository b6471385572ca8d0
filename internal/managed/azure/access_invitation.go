package azure

import (
	"context"
	"net/http"
	"slices"

	"synod/internal/managed/model"
)

// An invitation gives no more than the role member. So members may invite, although they cannot assign roles.

// membersMay are the actions for which the right Govern stands in for the route's right.
var membersMay = []string{model.NetworkType + "/invitations/write", model.NetworkType + "/invitations/delete"}

func (s *Server) isOwner(c *call, n model.Network) (bool, error) {
	roles, err := s.rolesOf(c.r.Context(), c.principal)
	return model.Holds(roles, model.Grant, n.ID.ResourceID()), err
}

func (s *Server) isMember(n model.Network, id string) bool {
	return s.IsMember != nil && s.IsMember(n, id)
}

// checkInviter refuses a key that is only invited itself. It could pass its access on before its invitation
// is withdrawn.
func (s *Server) checkInviter(c *call, n model.Network) error {
	owner, err := s.isOwner(c, n)
	if owner || err != nil {
		return err
	}
	if s.isOnlyInvited(c.principal, n) {
		return errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "Your key can invite others once the members have voted to add it. Until then, ask a member or an owner.")
	}
	return nil
}

// isOnlyInvited reports whether a principal acts for a key that is no member of a network.
func (s *Server) isOnlyInvited(p Principal, n model.Network) bool {
	return slices.ContainsFunc(p.names(), func(name string) bool {
		id := model.MemberIDOf(name)
		return id != "" && !s.isMember(n, id)
	})
}

// AllowData returns nil if a principal may read the public tables of a network's application, such as a public ledger's
// entries. Nodes give these only to members, so neither a role for reading nor an invitation's link may lead to them.
func (s *Server) AllowData(ctx context.Context, p Principal, action string, n model.Network) error {
	roles, err := s.rolesOf(ctx, p)
	if err != nil {
		return err
	}
	scope := n.ID.ResourceID()
	if model.Holds(roles, model.Govern, scope) && !model.Holds(roles, model.Grant, scope) && s.isOnlyInvited(p, n) {
		return errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "Your key can read the application's public tables once the members have voted to add it.")
	}
	return refusal(p, roles, model.Govern, action, scope)
}

// checkWithdrawal lets a member take back only what it has given, and not from another member.
func (s *Server) checkWithdrawal(c *call, n model.Network, i model.Invitation) error {
	owner, err := s.isOwner(c, n)
	if owner || err != nil {
		return err
	}
	roles, err := s.Store.RoleAssignments(c.r.Context(), model.KeyPrincipal(i.MemberID))
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(roles, func(r model.RoleAssignment) bool { return r.Role == i.Role })
	if !slices.Contains(c.principal.names(), i.CreatedBy) || s.isMember(n, i.MemberID) || model.Holds(others, model.Read, i.Network) {
		return errorf(http.StatusForbidden, CodeAuthorizationFailed, "", "Only an owner can withdraw this invitation: it is not yours, or its key has become a member or has another role.")
	}
	return nil
}
