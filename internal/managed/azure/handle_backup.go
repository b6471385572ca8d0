package azure

import (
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
		err := s.allowDestination(c, input.URI, "uri")
		if err != nil {
			return err
		}
		s.checkTarget(input.URI, "uri", &f)
	}
	if in.Region != nil {
		input.RestoreRegion = normalLocation(*in.Region)
	}
	if err := f.Err(); err != nil {
		return err
	}
	if n.IsAttached() && n.Desired.Attached.FilesURL == "" {
		return model.ErrNoFiles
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

// requestedBackup finds the backup of a restore or a rehearsal. The source has the address of its store.
func (s *Server) requestedBackup(c *call, in api.RestoreRequest) (model.RestoreSource, model.BackupRecord, error) {
	var f api.Faults
	from := s.backupSource(c, in, &f)
	asOf := parseAsOf(in.AsOf, &f)
	if err := f.Err(); err != nil {
		return from, model.BackupRecord{}, err
	}
	found, err := s.findBackup(c, from, asOf, c.params["name"])
	from.Target = found.Target
	return from, found, err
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

// listBackups lists the backups in a store, or those of one network in its stores.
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
	asOf := parseAsOf(c.query.Get("asof"), &f)
	list := s.ListBackups
	switch hidden := c.query.Get("hidden"); {
	case hidden == "" || hidden == "false":
	case hidden != "true" || !asOf.IsZero():
		f.Add("hidden", "Use hidden=true, and without asOf: a store as of a time hides nothing.")
	case s.BackupFiles == nil:
		return out, nil
	default:
		list = s.BackupFiles.Hidden
	}
	if err := f.Err(); err != nil {
		return nil, err
	}
	network := c.query.Get("network")
	addresses, err := s.storesFor(c, address, asOf, network)
	if err != nil {
		return nil, err
	}
	asked := len(addresses)
	if address == "" && asOf.IsZero() {
		addresses, err = s.withFinalStores(c, addresses, network)
	}
	if err != nil {
		return nil, err
	}
	listed := map[string]bool{} // as in findBackup, the first store with a backup counts
	for i, address := range addresses {
		all, err := list(c.r.Context(), address)
		if err != nil && i >= asked && network == "" {
			continue // the bucket of a deleted network may be gone too. A list with the network's name says so
		}
		if err != nil {
			return nil, err
		}
		for _, b := range all {
			if key := b.Network + "/" + b.Share; isOfNetwork(b, network) && !listed[key] {
				listed[key] = true
				b.Target = model.Redact(b.Target)
				out.Value = append(out.Value, b)
			}
		}
	}
	if len(addresses) > 1 {
		slices.SortStableFunc(out.Value, func(a, b model.BackupRecord) int { return b.At.Compare(a.At) })
	}
	out.Value, err = s.ReadableBackups(c.r.Context(), c.principal, out.Value)
	return out, err
}

// isOfNetwork reports whether a backup comes from a network with a name. "" stands for any.
func isOfNetwork(b model.BackupRecord, name string) bool {
	return name == "" || strings.EqualFold(path.Base(b.Network), name)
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
	from, found, err := s.requestedBackup(c, in)
	if err != nil {
		return err
	}
	// A rehearsal would reveal the public data of the managed network that the backup comes from.
	if strings.HasPrefix(found.Network, "/subscriptions/") {
		if err := s.AllowBackup(c.r.Context(), c.principal, c.route.action, found); err != nil {
			return err
		}
	}
	o, err := s.originOf(c, found)
	if err != nil {
		return err
	}
	from.Services = o.services()
	return s.startAction(c, n, model.KindRehearse, model.RestoreInput{RestoreSource: from})
}
