package azure

import (
	"errors"
	"net/http"
	"path"
	"slices"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

func (s *Server) backup(c *call, n model.Network) error {
	var in api.BackupRequest
	if err := c.decode(&in); err != nil {
		return err
	}
	var f api.Faults
	var input model.BackupInput
	if (in.URI == nil || *in.URI == "") && !c.isOwnVersion() {
		f.Add("uri", "The uri property is required: the address of a backup store, such as store:default.")
	} else if in.URI != nil {
		input.URI = *in.URI
		s.checkTarget(input.URI, "uri", &f)
	}
	if in.Region != nil {
		input.RestoreRegion = normalLocation(*in.Region)
	}
	if err := f.Err(); err != nil {
		return err
	}
	return s.startAction(c, n, model.KindBackup, input)
}

// backupSource reads the location of a backup. With Azure's api-versions all three properties are
// required.
func (s *Server) backupSource(c *call, in api.RestoreRequest, f *api.Faults) model.RestoreSource {
	var from model.RestoreSource
	for _, p := range []struct {
		name string
		sent *string
		to   *string
		need bool
	}{
		{"fileShareName", in.Share, &from.Share, true}, {"uri", in.URI, &from.Target, !c.isOwnVersion()}, {"restoreRegion", in.Region, &from.Region, !c.isOwnVersion()},
	} {
		if p.sent != nil {
			*p.to = *p.sent
		}
		if p.need && *p.to == "" {
			f.Add(p.name, "The %s property is required.", p.name)
		}
	}
	if from.Share != "" && !label.MatchString(from.Share) {
		f.Add("fileShareName", "Invalid backup name: %.80q. To list backups: synod backup list.", from.Share)
	}
	if in.URI != nil && from.Target != "" {
		s.checkTarget(from.Target, "uri", f)
	}
	from.Region = normalLocation(from.Region)
	return from
}

// findBackup returns a backup as its manifest describes it.
func (s *Server) findBackup(c *call, from model.RestoreSource) (model.BackupRecord, error) {
	if s.FindBackup == nil {
		return model.BackupRecord{Share: from.Share}, nil
	}
	found, err := s.FindBackup(c.r.Context(), from.Target, from.Share)
	if errors.Is(err, model.ErrNotFound) {
		err = errorf(http.StatusNotFound, model.CodeBackupNotFound, "fileShareName", "Backup %q not found in this store. To list backups: synod backup list.", from.Share)
	}
	return found, err
}

// checkBackupAccess returns an error if the backup does not exist, or if the caller may not read
// the network that it comes from: a rehearsal would reveal its public data.
func (s *Server) checkBackupAccess(c *call, from model.RestoreSource) error {
	found, err := s.findBackup(c, from)
	if err != nil {
		return err
	}
	if !strings.HasPrefix(found.Network, "/subscriptions/") {
		return nil // not a backup of a managed network
	}
	return s.AllowBackup(c.r.Context(), c.principal, c.route.action, found)
}

// isOwnStore reports whether an address names a store of the server's configuration.
func isOwnStore(address string) bool { return address == "" || strings.HasPrefix(address, "store:") }

// checkStoreAccess lets only the roles operator and owner use addresses other than the server's own stores.
// Otherwise everybody with the reader role could make the server connect to any address.
func (s *Server) checkStoreAccess(c *call, address string) error {
	if isOwnStore(address) {
		return nil
	}
	roles, err := s.rolesOf(c.r.Context(), c.principal)
	if err != nil || slices.ContainsFunc(roles, func(r model.RoleAssignment) bool { return slices.Contains(model.Roles[r.Role], model.Operate) }) {
		return err
	}
	return errorf(http.StatusForbidden, CodeAuthorizationFailed, "uri",
		"You are signed in as %s, by %s, without the role operator or owner. So you can list only the server's own stores (store:NAME).", c.principal.Name, c.principal.Via)
}

// listBackups lists the backups in a store. The query can select one network.
func (s *Server) listBackups(c *call) (*api.List[model.BackupRecord], error) {
	out := api.ListOf[model.BackupRecord]()
	if s.ListBackups == nil {
		return out, nil
	}
	address := c.query.Get("uri")
	if err := s.checkStoreAccess(c, address); err != nil {
		return nil, err
	}
	var f api.Faults
	s.checkTarget(address, "uri", &f)
	if err := f.Err(); err != nil {
		return nil, err
	}
	all, err := s.ListBackups(c.r.Context(), address)
	if err != nil {
		return nil, err
	}
	if all, err = s.ReadableBackups(c.r.Context(), c.principal, all); err != nil {
		return nil, err
	}
	name := c.query.Get("network")
	for _, b := range all {
		if name != "" && !strings.EqualFold(path.Base(b.Network), name) {
			continue
		}
		b.Target = model.Redact(b.Target)
		out.Value = append(out.Value, b)
	}
	return out, nil
}

// rehearse tests a backup: it restores the backup in a temporary node, which is then removed.
func (s *Server) rehearse(c *call, n model.Network) error {
	var in api.RestoreRequest
	if err := c.decode(&in); err != nil {
		return err
	}
	if in.Share == nil && n.Status.LastBackup != nil {
		in.Share = &n.Status.LastBackup.Share
	}
	var f api.Faults
	from := s.backupSource(c, in, &f)
	if in.URI == nil {
		from.Target = n.Desired.Backup.Target // it was checked when it was set
	}
	if err := f.Err(); err != nil {
		return err
	}
	if err := s.checkBackupAccess(c, from); err != nil {
		return err
	}
	return s.startAction(c, n, model.KindRehearse, model.RestoreInput{RestoreSource: from})
}
