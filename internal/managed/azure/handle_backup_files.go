package azure

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// BackupFiles works on the files in backup stores. The records are results of Config.FindBackup.
type BackupFiles interface {
	// Hidden returns the backups that a bucket keeps although they were deleted or overwritten.
	Hidden(ctx context.Context, address string) ([]model.BackupRecord, error)
	VerifyBackup(ctx context.Context, b model.BackupRecord, services []string) (*model.BackupCheck, error)
	WriteBackup(ctx context.Context, b model.BackupRecord, archive io.Writer) error
	DeleteBackup(ctx context.Context, b model.BackupRecord) error
}

// backupOfPath returns the backup that a request names, if the caller has one of some rights on its network. The work on
// it is no operation, because that network may be gone. So the response may take long.
func (s *Server) backupOfPath(c *call, rights ...model.Right) (model.BackupRecord, error) {
	var f api.Faults
	from := s.backupSource(c, api.RestoreRequest{Share: new(c.params["backup"])}, &f)
	from.Target = c.query.Get("uri")
	if !isOwnStore(from.Target) {
		f.Add("uri", "Name a store of the server (store:NAME), or none. With another address, synod backup verify and delete need no server.")
	}
	asOf := parseAsOf(c.query.Get("asof"), &f)
	if err := f.Err(); err != nil {
		return model.BackupRecord{}, err
	}
	if s.BackupFiles == nil {
		return model.BackupRecord{}, errorf(http.StatusNotFound, model.CodeBackupNotFound, "", "This server has no backups.")
	}
	network := c.query.Get("network")
	b, err := s.findBackup(c, from, asOf, network)
	if err != nil {
		return b, err
	}
	c.target = b.Network // so that a refusal is in that network's audit log
	err = s.allowAnyOnBackup(c, rights, b)
	if err != nil {
		return b, err
	}
	if !isOfNetwork(b, network) {
		return b, errorf(http.StatusNotFound, model.CodeBackupNotFound, "network", "The backup %s belongs to another network than %.80q. If that is a directory, pass it as file:///DIRECTORY.", b.Share, network)
	}
	c.describe(b.Network, "backup "+b.Share)
	err = http.NewResponseController(c.w).SetWriteDeadline(time.Time{})
	if errors.Is(err, http.ErrNotSupported) {
		return b, nil
	}
	return b, err
}

// allowAnyOnBackup returns the refusal of the last right, if the caller has none.
func (s *Server) allowAnyOnBackup(c *call, rights []model.Right, b model.BackupRecord) (err error) {
	for _, right := range rights {
		err = s.allowOnBackup(c.r.Context(), c.principal, right, c.route.action, b)
		if err == nil {
			return nil
		}
	}
	return err
}

// verifyBackup also serves those who may download the backup, because they check its files with the key in the result.
func (s *Server) verifyBackup(c *call) (*model.BackupCheck, error) {
	rights := []model.Right{model.Govern, model.Operate}
	if c.principal.needs == "member" { // for a download, the role operator would not help
		rights = []model.Right{model.Govern}
	}
	b, err := s.backupOfPath(c, rights...)
	if err != nil {
		return nil, err
	}
	o, err := s.originOf(c, b)
	if err != nil {
		return nil, err
	}
	return s.BackupFiles.VerifyBackup(c.r.Context(), b, o.services())
}

// allowArchive checks the right to the application's public tables, which a backup has. A deleted network has no members.
func (s *Server) allowArchive(c *call, b model.BackupRecord) error {
	id, _ := networkOf(b.Network)
	n, err := s.Store.Network(c.r.Context(), id)
	if errors.Is(err, model.ErrNotFound) {
		return s.allowOnBackup(c.r.Context(), c.principal, model.Grant, c.route.action, b)
	}
	if err != nil {
		return err
	}
	return s.AllowData(c.r.Context(), c.principal, c.route.action, n)
}

func (s *Server) sendBackup(c *call) error {
	b, err := s.backupOfPath(c, model.Govern)
	if err != nil {
		return err
	}
	err = s.allowArchive(c, b)
	if err != nil {
		return err
	}
	c.w.Header().Set("Content-Type", "application/x-tar")
	c.status = http.StatusOK
	err = s.BackupFiles.WriteBackup(c.r.Context(), b, c.w)
	if err != nil {
		s.Log.WarnContext(c.r.Context(), "download of a backup ended early", "backup", b.Share, "err", err.Error())
		panic(http.ErrAbortHandler) // so that the client does not take a part for the whole
	}
	return nil
}

func (s *Server) deleteBackup(c *call) error {
	b, err := s.backupOfPath(c, model.Delete)
	if err != nil {
		return err
	}
	if err := s.checkInOwnStore(c, b); err != nil {
		return err
	}
	// First, so that no backup is gone without its name in the audit log.
	if err := s.Store.AppendAudit(model.WithoutAudit(c.r.Context()), c.audited.Entry); err != nil {
		return err
	}
	if err := s.BackupFiles.DeleteBackup(c.r.Context(), b); err != nil {
		return err
	}
	return c.empty(http.StatusNoContent)
}
