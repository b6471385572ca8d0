package azure

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// Backups outlive their network, and name it by a resource ID that a later network can have. So a role on
// the ID alone is not enough. Times decide.

// AllowBackup returns nil if a principal may list and rehearse a backup. Otherwise it returns an
// *Error with status 403.
func (s *Server) AllowBackup(ctx context.Context, p Principal, action string, b model.BackupRecord) error {
	return s.allowOnBackup(ctx, p, model.Read, action, b)
}

// AllowDownload is AllowBackup for a download. A backup has the public tables in the clear, and nodes give those
// files only to members. So the principal must be a member or an owner.
func (s *Server) AllowDownload(ctx context.Context, p Principal, action string, b model.BackupRecord) error {
	return s.allowOnBackup(ctx, p, model.Govern, action, b)
}

func (s *Server) allowOnBackup(ctx context.Context, p Principal, right model.Right, action string, b model.BackupRecord) error {
	roles, err := s.rolesOf(ctx, p)
	if err != nil {
		return err
	}
	if err := refusal(p, roles, right, action, b.Network); err != nil {
		return err
	}
	if ok, err := s.holdsOnBackup(ctx, roles, right, b); ok || err != nil {
		return err
	}
	return errorf(http.StatusForbidden, CodeAuthorizationFailed, "",
		"The backup %s belongs to a deleted network. Your role is for a later network with the same name. Ask somebody with a role on the resource group or above.", b.Share)
}

// allowDestination returns an *Error with status 403 unless the caller may send backups of the path's network to an address.
// The administrator has chosen the named stores. With any other, the caller gets the files, as by a download.
func (s *Server) allowDestination(c *call, address, target string) error {
	if isOwnStore(address) {
		return nil
	}
	roles, err := s.rolesOf(c.r.Context(), c.principal)
	if err != nil || model.Holds(roles, model.Govern, scope(c.params)) {
		return err
	}
	return errorf(http.StatusForbidden, CodeAuthorizationFailed, target,
		"A backup has the network's public tables, so only the roles member and owner may choose an address for it. Name a store of the server (store:NAME), or ask an owner.")
}

// allowPolicy is allowDestination for a request that may change the store of a network.
func (s *Server) allowPolicy(c *call, before model.BackupPolicy, in *api.BackupPolicy) error {
	if in == nil || in.Target == nil || *in.Target == model.Redact(before.Target) {
		return nil
	}
	return s.allowDestination(c, *in.Target, "properties.backupPolicy.target")
}

// chooserOf returns the value of model.BackupPolicy.ChosenBy for an address that a principal names.
func chooserOf(p Principal, address string) *model.Chooser {
	if p.all || isOwnStore(address) {
		return nil
	}
	return &model.Chooser{Names: p.names()}
}

// ReadableBackups returns the backups that AllowBackup allows, with what the server knows of their networks.
func (s *Server) ReadableBackups(ctx context.Context, p Principal, all []model.BackupRecord) ([]model.BackupRecord, error) {
	roles, err := s.rolesOf(ctx, p)
	if err != nil {
		return nil, err
	}
	readable := []model.BackupRecord{}
	for _, b := range all {
		if ok, err := s.holdsOnBackup(ctx, roles, model.Read, b); err != nil {
			return nil, err
		} else if ok {
			readable = append(readable, b)
		}
	}
	return readable, s.describeBackups(ctx, readable)
}

// networkOf returns the network with a resource ID. ok is false for other texts.
func networkOf(resourceID string) (id model.NetworkID, ok bool) {
	parts := strings.Split(resourceID, "/")
	if len(parts) != 9 {
		return id, false
	}
	id = model.NetworkID{Subscription: parts[2], Group: parts[4], Name: parts[8]}
	return id, strings.EqualFold(id.ResourceID(), resourceID)
}

func (s *Server) holdsOnBackup(ctx context.Context, roles []model.RoleAssignment, right model.Right, b model.BackupRecord) (bool, error) {
	id, managed := networkOf(b.Network)
	if allowed := model.Holds(roles, right, b.Network); !allowed || !managed {
		return allowed, nil
	}
	if model.Holds(roles, right, "/subscriptions/"+id.Subscription+"/resourceGroups/"+id.Group) {
		return true, nil
	}
	switch n, err := s.Store.Network(ctx, id); {
	case errors.Is(err, model.ErrNotFound):
	case err != nil:
		return false, err
	case !b.At.Before(n.CreatedAt):
		return true, nil
	case n.Desired.RestoreFrom == nil && n.Status.RestoredBy == "":
		return slices.Contains(n.Status.OwnServices(), b.Service), nil // a wrong clock may have dated it
	}
	// The network is deleted, or restored. Those who had a role on the deleted one keep its backups.
	deleted, at, err := s.deletedWith(ctx, id, b.Service)
	if errors.Is(err, model.ErrNotFound) {
		return false, nil
	}
	if made := deleted.Status.MadeAt; err != nil || made.IsZero() || b.At.Before(made) {
		return false, err
	}
	earlier := slices.DeleteFunc(slices.Clone(roles), func(r model.RoleAssignment) bool { return r.AddedAt.After(at) })
	return model.Holds(earlier, right, b.Network), nil
}
