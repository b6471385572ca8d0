package azure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// A restore gives a running copy of a network's private data, so only an owner of that network may ask for
// it. Whoever can write to a store can forge a manifest. So the server looks for the service's key in its
// own records, and package provision checks that this service has signed the ledger.

// origin is the network that a backup comes from.
type origin struct {
	backup  model.BackupRecord // Network and At are true. Network is "" if the server cannot tell
	record  *model.Network     // nil if the server has none
	deleted time.Time          // when the network was deleted; zero if it exists
}

// originOf finds the network of a backup.
func (s *Server) originOf(c *call, b model.BackupRecord) (origin, error) {
	ctx := c.r.Context()
	ran := func(n model.Network) bool { return slices.Contains(n.Status.OwnServices(), b.Service) }
	all, err := s.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return origin{}, err
	}
	if all = slices.DeleteFunc(all, func(n model.Network) bool { return !ran(n) }); len(all) > 0 {
		// Records of 0.2.0 lack Inherited, so a copy can claim the service too. The source had it first.
		now := s.Now()
		since := func(n model.Network) time.Time { return cmp.Or(n.Status.RanSince(b.Service), now) }
		n := slices.MinFunc(all, func(x, y model.Network) int { return since(x).Compare(since(y)) })
		b.Network, b.At = n.ID.ResourceID(), n.CreatedAt
		return origin{backup: b, record: &n}, nil
	}
	id, managed := networkOf(b.Network)
	if managed {
		n, at, err := s.deletedWith(ctx, id, b.Service)
		if err != nil && !errors.Is(err, model.ErrNotFound) {
			return origin{}, err
		}
		if ran(n) {
			b.At = n.Status.MadeAt
			return origin{backup: b, record: &n, deleted: at}, nil
		}
	}
	// Backups outlive records. In its own stores, the server has written the manifest itself.
	if !managed || !isOwnStore(b.Target) {
		b.Network = ""
	}
	return origin{backup: b}, nil
}

// services returns the keys of which one must have signed the backup, or none if the server has no record.
func (o origin) services() []string {
	if o.record == nil {
		return nil
	}
	return o.record.Status.OwnServices()
}

// allowRestore returns an *Error with status 403 unless the caller owns the network of a backup.
func (s *Server) allowRestore(c *call, o origin) error {
	ctx := c.r.Context()
	if o.backup.Network != "" {
		return s.allowOnBackup(ctx, c.principal, model.Grant, c.route.action, o.backup)
	}
	roles, err := s.rolesOf(ctx, c.principal)
	if err != nil || model.Holds(roles, model.Grant, "/") {
		return err
	}
	return errorf(http.StatusForbidden, CodeAuthorizationFailed, "fileShareName",
		"This server has no record of the network that the backup %s comes from. Ask somebody with the role owner on / to restore it.", o.backup.Share)
}

// restore creates a network from a backup, or replaces one. The audit logs of both networks show it.
func (s *Server) restore(c *call) error {
	g, err := s.groupForNetwork(c, c.id())
	if err != nil {
		return err
	}
	var in api.RestoreRequest
	if err := c.decode(&in); err != nil {
		return err
	}
	from, found, err := s.requestedBackup(c, in)
	if err != nil {
		return err
	}
	o, err := s.originOf(c, found)
	if err != nil {
		return err
	}
	from.Services = o.services()
	err = s.restoreFrom(c, g, in, from, o)
	if e := ErrorOf(err); e != nil && o.isOther(c.id()) {
		s.RecordResult(c.r.Context(), e.Status, o.auditEntry(c, fmt.Sprintf("%d %s", e.Status, e.Code)))
	}
	return err
}

// isOther reports whether the backup is known to come from a network with another ID.
func (o origin) isOther(id model.NetworkID) bool {
	return o.backup.Network != "" && !strings.EqualFold(o.backup.Network, id.ResourceID())
}

// auditEntry returns the entry of a restore for the audit log of the backup's network.
func (o origin) auditEntry(c *call, result string) model.AuditEntry {
	e := c.auditEntry(fmt.Sprintf("%s: backup %s to %s", result, o.backup.Share, scope(c.params)))
	e.Target = o.backup.Network
	return e
}

// restoreFrom starts a restore. As in Azure, no other network may have the name, except one whose creation
// or restore failed. With OwnVersion, a restore can also replace an existing network.
func (s *Server) restoreFrom(c *call, g model.Group, in api.RestoreRequest, from model.RestoreSource, o origin) error {
	if err := s.allowRestore(c, o); err != nil {
		return err
	}
	if o.record != nil && o.record.IsAttached() {
		return notForAttached(*o.record)
	}
	ctx, input := c.r.Context(), model.RestoreInput{RestoreSource: from, AcceptErased: in.AcceptErased}
	n, err := s.Store.Network(ctx, c.id())
	cond := model.Precondition{Match: n.ETag}
	switch {
	case errors.Is(err, model.ErrNotFound):
		cond = model.Precondition{NoneMatch: true, NetworksMax: s.NetworksMax}
		n, _, err = s.deletedWith(ctx, c.id(), o.backup.Service)
		if errors.Is(err, model.ErrNotFound) || n.IsAttached() {
			n, err = model.Network{Desired: s.newDesired()}, nil
		}
	case err != nil:
	case n.IsAttached():
		err = notForAttached(n)
	case !c.sees(n.Desired):
		err = otherType(n)
	case n.Desired.Deleted:
		err = errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The network %q is being deleted.", n.ID.Name)
	case n.EverServed():
		input.InPlace, err = true, cmp.Or(s.allowInPlace(c, n, in), n.CheckOldNodes(model.KindRestore))
	}
	if err == nil && !input.InPlace {
		err = s.prepareRestored(c, &n, g, in, from, o)
	}
	if err == nil {
		err = n.Desired.CheckBackupKind(o.backup.LedgerType)
	}
	if err == nil && !in.AcceptErased {
		err = s.checkRetention(ctx, n, o.backup)
	}
	if err != nil {
		return err
	}
	from.Undeletes = !input.InPlace && o.record != nil && !o.isOther(n.ID)
	n.Desired.RestoreFrom = &from
	if o.isOther(n.ID) { // first, so that no copy lacks its entry
		if err := s.Store.AppendAudit(model.WithoutAudit(ctx), o.auditEntry(c, "accepted")); err != nil {
			return err
		}
	}
	if s.AllowCopy != nil && o.backup.Service != "" {
		source, _ := networkOf(o.backup.Network)
		if err := s.AllowCopy(ctx, source, n.ID, o.backup.Service); err != nil {
			return err
		}
	}
	c.describe(scope(c.params), "backup "+from.Share+" of "+cmp.Or(o.backup.Network, "an unknown network"))
	stored, op, err := s.putWith(c, n, cond, model.KindRestore, input)
	if err != nil {
		return err
	}
	if o.record != nil && o.isOther(n.ID) {
		if err := s.copyRoles(context.WithoutCancel(ctx), c.principal, o, stored.ID.ResourceID()); err != nil {
			return err
		}
	}
	return s.started(c, stored, op)
}

// checkRetention returns an error if a restore would undo retention: that of the backup's network, or of the one that it replaces.
func (s *Server) checkRetention(ctx context.Context, replaced model.Network, b model.BackupRecord) error {
	described := []model.BackupRecord{b}
	err := s.describeBackups(ctx, described)
	warning := cmp.Or(replaced.Status.RestoreWarning(b), described[0].RestoreWarning)
	if err != nil || warning == "" {
		return err
	}
	return errorf(http.StatusConflict, model.CodeRestoreUndoesErasure, "acceptErased", "%s", warning)
}

// allowInPlace returns an error unless a request may replace the data of a network. That loses as much as
// a deletion does.
func (s *Server) allowInPlace(c *call, n model.Network, in api.RestoreRequest) error {
	if !c.isOwnVersion() || !in.InPlace {
		return errorf(http.StatusConflict, model.CodeAlreadyExists, "",
			"The network %q already exists. Delete it first, restore under another name, or restore in place (--in-place, or inPlace with api-version %s).", n.ID.Name, OwnVersion)
	}
	if err := s.Allow(c.r.Context(), c.principal, model.Delete, c.route.action, scope(c.params)); err != nil {
		return err
	}
	switch {
	case n.Desired.DeleteProtection:
		return errorf(http.StatusConflict, CodeScopeLocked, "properties.deleteProtection",
			"The network %q is protected from deletion, and a restore in place deletes its data. Restore under another name, or switch deleteProtection off first (synod network update %s --delete-protection=false).", n.ID.Name, n.ID.Name)
	case n.Desired.RunningState == model.RunningPaused:
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "",
			"The network %q is paused. Restore under another name, or resume it first: synod network update %s --running-state Active.", n.ID.Name, n.ID.Name)
	case in.Nodes != nil && *in.Nodes != n.Desired.NodeCount:
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "nodeCount",
			"A restore in place keeps the number of nodes, %d. Omit nodeCount, and change it afterwards: synod network update %s --node-count %d.", n.Desired.NodeCount, n.ID.Name, *in.Nodes)
	}
	return nil
}

// prepareRestored makes n, the last state of the name, the network that a restore creates.
func (s *Server) prepareRestored(c *call, n *model.Network, g model.Group, in api.RestoreRequest, from model.RestoreSource, o origin) error {
	n.ID = c.id()
	n.ID.Group = g.Name
	if o.record != nil && o.isOther(n.ID) {
		n.Desired = o.record.Desired
	}
	n.Desired.Backup = s.restoredPolicy(o, n.ID)
	// The earlier choice may be gone or too old by now, and a restore cannot name another release.
	if name := n.Desired.Release; name != "" && s.CheckRelease != nil && s.CheckRelease(name, n.Desired.Kind) != nil {
		n.Desired.Release = ""
	}
	o.passKind(&n.Desired)
	n.Desired.AfterReboot = o.afterReboot()
	n.Desired.Curve = "" // the backup's ledger decides
	if !c.sees(n.Desired) {
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "fileShareName",
			"The backup is of %s. Restore ledgers as %s, and other networks as %s.", model.DescribeKind(n.Desired.LedgerType()), model.LedgerResourceType, model.NetworkType)
	}
	n.Location = cmp.Or(from.Region, n.Location, g.Location)
	if err := s.checkLocation(n.Location, "restoreRegion"); err != nil {
		return err
	}
	var f api.Faults
	if n.Desired.Kind == model.KindLedger {
		s.checkRelease(n.Desired, &f)
	}
	if c.isOwnVersion() {
		s.applyProperties(&n.Desired, api.RequestProperties{AzureSettings: api.AzureSettings{NodeCount: in.Nodes}}, true, true, true, &f)
	}
	n.Desired.Deleted, n.Desired.DeleteProtection, n.Desired.RunningState = false, false, model.RunningActive
	n.Status = model.Status{}
	return f.Err()
}

// restoredPolicy returns the backup policy of a restored network. That network may take the place of its source, so it
// keeps a schedule for one of the server's stores. Any other address may have keys, and gets the data: only the
// network for which it was chosen keeps it.
func (s *Server) restoredPolicy(o origin, restored model.NetworkID) model.BackupPolicy {
	if o.record == nil {
		return s.BackupPolicy
	}
	source := o.record.Desired.Backup
	if !source.IsAutomatic() || !isOwnStore(source.Target) {
		if o.isOther(restored) {
			return s.BackupPolicy
		}
		return source
	}
	if s.CheckTarget != nil && s.CheckTarget(source.Target) != nil { // the store has left the server's configuration
		return s.BackupPolicy
	}
	return source
}

// passKind gives a new network the kind of its backup. Without a record, the first users are not known.
func (o origin) passKind(d *model.Desired) {
	switch t := o.backup.LedgerType; {
	case o.record != nil:
		d.Kind, d.Ledger = o.record.Desired.Kind, o.record.Desired.Ledger
	case t == model.LedgerPrivate || t == model.LedgerPublic:
		d.Kind, d.Ledger, d.AppSourceURI = model.KindLedger, model.Ledger{Type: t}, model.AppCustom
	default:
		d.Kind, d.Ledger = "", model.Ledger{}
	}
}

// copyRoles gives the roles on the network of a backup on the restored one too: members must see it to open
// it. A caller who may not assign roles there passes on no more than the role member.
func (s *Server) copyRoles(ctx context.Context, p Principal, o origin, target string) error {
	own, err := s.rolesOf(ctx, p)
	if err != nil {
		return err
	}
	all, err := s.Store.RoleAssignments(ctx)
	if err != nil {
		return err
	}
	for _, r := range all {
		one, direct := []model.RoleAssignment{r}, strings.EqualFold(r.Scope, o.backup.Network)
		switch {
		case !model.Holds(one, model.Read, o.backup.Network) || model.Holds(one, model.Read, target):
			continue
		case !direct && r.Role != "member":
			continue // it is for a group or a subscription
		case !o.deleted.IsZero() && r.AddedAt.After(o.deleted):
			continue // it is for a later network with this name
		case model.Holds(own, model.Grant, target):
		case model.Holds(one, model.Govern, r.Scope):
			r.Role = "member"
		default:
			r.Role = "reader"
		}
		r.Scope = target
		if err := s.Store.AddRole(ctx, r); err != nil {
			return fmt.Errorf("give %s its role on the restored network: %w", r.Principal, err)
		}
	}
	return nil
}
