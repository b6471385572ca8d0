package model

// BackupCheck is the result of verifying a backup.
type BackupCheck struct {
	Files      int    `json:"files"`
	SizeBytes  int64  `json:"sizeBytes"`
	Entries    uint64 `json:"entries"`
	SignedUpTo string `json:"signedUpTo"` // a transaction ID
}

// ManifestError is the error for a backup whose manifest is damaged. Such a backup can only be deleted.
type ManifestError struct {
	Backup BackupRecord // what is known without the manifest
	Err    error
}

func (e *ManifestError) Error() string { return e.Err.Error() }

func (e *ManifestError) Unwrap() error { return e.Err }
