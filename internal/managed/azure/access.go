package azure

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"synod/internal/managed/model"
)

// rolesOf returns the role assignments of a principal.
func (s *Server) rolesOf(ctx context.Context, p Principal) (roles []model.RoleAssignment, err error) {
	if p.all {
		roles = []model.RoleAssignment{{Principal: p.Name, Role: "owner", Scope: "/"}}
	} else {
		roles, err = s.Store.RoleAssignments(ctx, p.names()...)
	}
	if p.token != nil {
		roles = p.token.Limit(roles)
	}
	return roles, err
}

// Allow returns nil if a principal has a right at a scope. Otherwise it returns an *Error with
// status 403 that says whom to ask for which role. action is ARM's name of the request.
func (s *Server) Allow(ctx context.Context, p Principal, right model.Right, action, scope string) error {
	roles, err := s.rolesOf(ctx, p)
	if err != nil {
		return err
	}
	return refusal(p, roles, right, action, scope)
}

// Refusals returns, for each right that a principal lacks at a scope, why it lacks it.
func (s *Server) Refusals(ctx context.Context, p Principal, scope string) (map[model.Right]string, error) {
	roles, err := s.rolesOf(ctx, p)
	if err != nil {
		return nil, err
	}
	refused := map[model.Right]string{}
	for _, right := range []model.Right{model.Govern, model.Operate, model.Write, model.Delete, model.Grant} {
		if !model.Holds(roles, right, scope) {
			refused[right] = needs(right)
		}
	}
	return refused, nil
}

func needs(right model.Right) string {
	return "Needs the role " + strings.Join(rolesWith(right), " or ") + "."
}

// rolesWith returns the roles that have a right, the one with the fewest rights first.
func rolesWith(right model.Right) []string {
	var need []string
	for name, rights := range model.Roles {
		if right == model.Anywhere || slices.Contains(rights, right) {
			need = append(need, name)
		}
	}
	slices.SortFunc(need, func(a, b string) int {
		return cmp.Or(cmp.Compare(len(model.Roles[a]), len(model.Roles[b])), strings.Compare(a, b))
	})
	return need
}

// readable returns a function that reports whether a principal may read the resource with an ID.
func (s *Server) readable(ctx context.Context, p Principal) (func(id string) bool, error) {
	roles, err := s.rolesOf(ctx, p)
	return func(id string) bool { return model.Holds(roles, model.Read, id) }, err
}
