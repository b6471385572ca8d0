package model

import (
	"regexp"
	"strings"
	"time"
)

// BackupNameTime is the form of the time in the name of a backup.
const BackupNameTime = "20060102-150405"

// FinalSuffix ends the name of a final backup. Earlier releases take such a backup for one that a user has named.
const FinalSuffix = "-final"

// backupNameForm matches the names that package backupjob chooses: the network, and then a time or the beginning of a key's ID.
var backupNameForm = regexp.MustCompile(`^(.+?)-(?:(\d{8}-\d{6})(?:-final)?|live-([0-9a-f]{8})(?:-\d{1,5})?)$`)

// BackupName is the parsed name of a backup. It is zero if no server has chosen the name.
type BackupName struct {
	Network string
	Began   time.Time // zero for a continuous backup
	Key     string    // "" for any other
	Final   bool      // the last backup of a deleted network
}

// ParseBackupName parses the name of a backup.
func ParseBackupName(name string) BackupName {
	parts := backupNameForm.FindStringSubmatch(name)
	if parts == nil {
		return BackupName{}
	}
	began, _ := time.Parse(BackupNameTime, parts[2]) // zero if the name has no time
	return BackupName{Network: parts[1], Began: began, Key: parts[3], Final: strings.HasSuffix(name, FinalSuffix)}
}
