package azure

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

func roleID(a model.RoleAssignment) string {
	return hex.EncodeToString(digest(a.Principal + " " + a.Role + " " + strings.ToLower(a.Scope))[:16])
}

// listRoles lists the assignments on what the caller may read, which include the caller's own.
func (s *Server) listRoles(c *call) (*api.Assignments, error) {
	ctx := c.r.Context()
	own, err := s.rolesOf(ctx, c.principal)
	if err != nil {
		return nil, err
	}
	all, err := s.Store.RoleAssignments(ctx)
	if err != nil {
		return nil, err
	}
	out := []api.Assignment{}
	for _, a := range all {
		if !model.Holds(own, model.Read, a.Scope) {
			continue
		}
		one := api.Assignment{ID: roleID(a), RoleAssignment: a, Own: slices.Contains(c.principal.names(), a.Principal)}
		if !model.Holds(own, model.Grant, a.Scope) {
			one.Refusal = needs(model.Grant)
		} else if one.Own && !model.Holds(slices.DeleteFunc(slices.Clone(own), func(r model.RoleAssignment) bool { return roleID(r) == one.ID }), model.Grant, a.Scope) {
			one.Refusal = "Only another owner can remove it."
		}
		if member, ok := strings.CutPrefix(a.Principal, model.KeyPrincipal("")); ok {
			i, err := s.Store.InvitationOf(ctx, member)
			if err != nil && !errors.Is(err, model.ErrNotFound) {
				return nil, err
			}
			one.Name = i.Label()
		}
		out = append(out, one)
	}
	return &api.Assignments{Effective: own, Value: out, Kinds: s.Auth.principalKinds()}, nil
}

// principalKinds returns the kinds of principals that can sign in: the words before the colon in their names.
func (a *Auth) principalKinds() []string {
	var kinds []string
	if a.config.Issuer != "" {
		kinds = append(kinds, "email", "group", "oidc")
	}
	if a.config.ClientCertificates {
		kinds = append(kinds, "cert")
	}
	return append(kinds, "key")
}

// checkCanSignIn refuses a principal whose role nobody could use.
func (a *Auth) checkCanSignIn(principal string) error {
	kind, _, _ := strings.Cut(principal, ":")
	if slices.Contains(a.principalKinds(), kind) {
		return nil
	}
	lacking := "single sign-on (the setting oidc)"
	if kind == "cert" {
		lacking = "sign-in by client certificate (the setting tls.clientCA)"
	}
	return errorf(http.StatusBadRequest, model.CodeInvalidContent, "principal",
		"Nobody can sign in as %q, because this server has no %s. Invite the person to a network, and then give the role to the key that has accepted.", principal, lacking)
}

func (s *Server) addRole(c *call) (*api.Assignment, error) {
	var in api.RoleRequest
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	a := model.RoleAssignment{Principal: strings.TrimSpace(in.Principal), Role: in.Role, Scope: model.ScopeOf(in.Scope), AddedBy: c.principal.Name}
	if err := a.Check(); err != nil {
		return nil, errorf(http.StatusBadRequest, model.CodeInvalidContent, "", "Cannot assign the role: %s.", err)
	}
	if err := s.allowGrant(c, a); err != nil {
		return nil, err
	}
	err := s.Auth.checkCanSignIn(a.Principal)
	if err != nil {
		return nil, err
	}
	if err := s.Store.AddRole(c.r.Context(), a); err != nil {
		return nil, err
	}
	return with(c, http.StatusCreated, api.Assignment{ID: roleID(a), RoleAssignment: a}), nil
}

func (s *Server) removeRole(c *call) error {
	all, err := s.Store.RoleAssignments(c.r.Context())
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(a model.RoleAssignment) bool { return roleID(a) == c.params["assignment"] })
	if i < 0 {
		return errorf(http.StatusNotFound, CodeNotFound, "", "Role assignment not found. It may have been removed already.")
	}
	if err := s.allowGrant(c, all[i]); err != nil {
		return err
	}
	if c.principal.all {
		err = s.Store.RemoveRole(c.r.Context(), all[i])
	} else {
		err = s.Store.RemoveRoleAs(c.r.Context(), all[i], c.principal.names())
	}
	if err != nil && !errors.Is(err, model.ErrNotFound) {
		return err
	}
	return c.empty(http.StatusNoContent)
}

// allowGrant checks that the caller may change an assignment, and names it in the audit log.
func (s *Server) allowGrant(c *call, a model.RoleAssignment) error {
	c.describe(a.Scope, a.Role+" for "+a.Principal)
	return s.Allow(c.r.Context(), c.principal, model.Grant, c.route.action, a.Scope)
}

// endEarlierRoles removes the roles that were given on a deleted network, when an empty one has taken its resource ID.
// Its creator keeps them, because they may be the creator's only ones. A restore does not come here.
func (s *Server) endEarlierRoles(ctx context.Context, creator Principal, id model.NetworkID) error {
	_, deleted, err := s.Store.DeletedNetwork(ctx, id)
	if errors.Is(err, model.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	all, err := s.Store.RoleAssignments(ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		if !strings.EqualFold(r.Scope, id.ResourceID()) || r.AddedAt.After(deleted) || slices.Contains(creator.names(), r.Principal) {
			continue
		}
		err = s.Store.RemoveRole(ctx, r)
		if err != nil && !errors.Is(err, model.ErrNotFound) {
			return fmt.Errorf("remove the role of %s on the deleted network %s: %w", r.Principal, id.Name, err)
		}
	}
	return nil
}
