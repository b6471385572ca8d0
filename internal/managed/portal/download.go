package portal

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// downloadWriteTimeout is how long a download may wait for its client.
const downloadWriteTimeout = time.Minute

// downloadBackup sends a backup as a tar archive.
func (p *Portal) downloadBackup(w http.ResponseWriter, r *http.Request) error {
	n, err := p.named(r.Context(), r.PathValue("name"))
	if err != nil {
		return err
	}
	if p.c.BackupStore == nil {
		return &problem{http.StatusNotFound, "NoDownload", "This service offers no downloads of backups. Read the backup store directly."}
	}
	st, m, err := p.findBackup(r.Context(), n, r.PathValue("share"))
	if errors.Is(err, backupstore.ErrNotFound) || err == nil && !strings.EqualFold(m.Network, n.ID.ResourceID()) {
		return &problem{http.StatusNotFound, "BackupNotFound", "The network has no such backup."}
	}
	if err != nil {
		return err
	}
	record := model.BackupRecord{Share: m.Name, Network: m.Network, At: m.UpdatedAt}
	if err := p.auditRefusal(r.Context(), actionRead, m.Network, p.c.ARM.AllowDownload(r.Context(), sessionIn(r.Context()).who, actionRead, record)); err != nil {
		return err
	}
	err = p.allowData(r.Context(), n)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/x-tar")
	w.Header().Set("Content-Disposition", `attachment; filename="`+m.Name+`.tar"`) // letters, digits, dots and hyphens
	if err := backup.WriteTar(r.Context(), st, m, deadlineWriter{w, http.NewResponseController(w)}); err != nil {
		err = errors.Join(err, backup.RecordCheck(r.Context(), st, m.Name, err))
		p.c.Logger.WarnContext(r.Context(), "download of a backup ended early", "backup", m.Name, "err", err.Error())
		panic(http.ErrAbortHandler) // so that the browser does not take a part for the whole
	}
	return nil
}

// findBackup looks in the network's store, and then in the default one.
func (p *Portal) findBackup(ctx context.Context, n model.Network, name string) (backupstore.Store, *backup.Manifest, error) {
	st, err := p.c.BackupStore(n)
	if err != nil {
		return nil, nil, err
	}
	m, err := backup.Read(ctx, st, name)
	if !errors.Is(err, backupstore.ErrNotFound) || n.Desired.Backup.Target == "" {
		return st, m, err
	}
	n.Desired.Backup.Target = ""
	st, unopened := p.c.BackupStore(n)
	if unopened != nil { // there may be no default store
		return nil, nil, err
	}
	m, err = backup.Read(ctx, st, name)
	return st, m, err
}

// deadlineWriter extends the time for a response while its client reads.
type deadlineWriter struct {
	http.ResponseWriter
	c *http.ResponseController
}

func (w deadlineWriter) Write(b []byte) (int, error) {
	_ = w.c.SetWriteDeadline(time.Now().Add(downloadWriteTimeout)) // tests' writers have none
	return w.ResponseWriter.Write(b)
}
