package observer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Backup is the manifest of a continuous backup.
type Backup struct {
	Name      string
	CreatedAt time.Time `json:"created_at"`
	Number    uint32    // orders backups without a clock
	Last      uint64
	Files     []struct{ Path, SHA256 string } // the snapshot, and the newest 32 ledger files at most
}

// ReadObject returns an object of the bucket.
func (o *Observer) ReadObject(ctx context.Context, key string) ([]byte, error) {
	content, _, err := Send(ctx, o.plain, http.MethodGet, o.config.Bucket+"/"+key, "", nil)
	return content, err
}

// NewestBackup returns the continuous backup that was begun last.
func (o *Observer) NewestBackup(ctx context.Context) (Backup, error) {
	text, _, err := Send(ctx, o.plain, http.MethodGet, o.config.Bucket+"?list-type=2&delimiter=/", "", nil)
	if err != nil {
		return Backup{}, err
	}
	var listing struct {
		Directories []string `xml:"CommonPrefixes>Prefix"`
	}
	if err := xml.Unmarshal(text, &listing); err != nil {
		return Backup{}, err
	}
	var newest Backup
	for _, dir := range listing.Directories {
		if !strings.Contains(dir, "-live-") {
			continue
		}
		text, err := o.ReadObject(ctx, dir+"manifest.json")
		if err != nil {
			continue // the manifest is written last, so an interrupted backup has none
		}
		var b Backup
		if err := json.Unmarshal(text, &b); err != nil {
			return Backup{}, fmt.Errorf("manifest of %s: %w", dir, err)
		}
		if cmp.Or(cmp.Compare(b.Number, newest.Number), b.CreatedAt.Compare(newest.CreatedAt)) > 0 {
			newest = b
		}
	}
	if newest.Name == "" {
		return Backup{}, errors.New("the bucket has no continuous backup")
	}
	return newest, nil
}

// CheckBackup returns nil if the newest continuous backup reaches an entry, and its files have their digests.
func (o *Observer) CheckBackup(ctx context.Context, seqno uint64) error {
	b, err := o.NewestBackup(ctx)
	if err != nil {
		return err
	}
	if b.Last < seqno {
		return fmt.Errorf("the backup %s ends at entry %d, and lacks entry %d", b.Name, b.Last, seqno)
	}
	for _, f := range b.Files {
		content, err := o.ReadObject(ctx, b.Name+"/"+f.Path)
		if err != nil || fmt.Sprintf("%x", sha256.Sum256(content)) != f.SHA256 {
			return errors.Join(fmt.Errorf("the backup %s has a missing or changed file, %s", b.Name, f.Path), err)
		}
	}
	return nil
}

// CheckBackupClaim returns an error if the server calls the backup recent, although it lacks a write that is
// older than the window.
func (o *Observer) CheckBackupClaim(ctx context.Context) error {
	s := o.Status()
	if s.Condition("BackupRecent").Status != "True" {
		return nil
	}
	due := o.NewestWrite(s.At.Add(-BackupWindow - statusMaxAge))
	b, err := o.NewestBackup(ctx)
	if err == nil && b.Last < due {
		return fmt.Errorf("BackupRecent is True, but %s ends at entry %d, and entry %d is overdue", b.Name, b.Last, due)
	}
	return err
}
