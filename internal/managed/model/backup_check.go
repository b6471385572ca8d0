package model

// BackupCheck is the result of verifying a backup.
type BackupCheck struct {
	Files     int    `json:"files"`
	SizeBytes int64  `json:"sizeBytes"`
	Entries   uint64 `json:"entries"`
	BackupSigner
}

// BackupSigner says who has signed the ledger of a backup.
type BackupSigner struct {
	SignedUpTo string `json:"signedUpTo"`           // a transaction ID. A server of 0.6.0 names none in a RehearsalResult
	ServiceKey string `json:"serviceKey,omitempty"` // the fingerprint of the key that has signed
	// Trusted is ServiceKey if the server's records of networks have that key. If it is nil, the backup is only consistent.
	Trusted *string `json:"trusted"`
	// Recorded is the last transaction that the server has recorded for the backup, and has found in it. If it is "",
	// nothing shows that the backup was not cut.
	Recorded string `json:"recorded,omitempty"`
	// Warnings say what the check could not show, and what would hinder a restore.
	Warnings []string `json:"warnings,omitempty"`
}

// RehearsalResult is the Result of KindRehearse. That of servers up to 0.3.0 has only the message.
type RehearsalResult struct {
	MessageResult
	BackupSigner
}

// ManifestError is the error for a backup whose manifest is damaged. Such a backup can only be deleted.
type ManifestError struct {
	Backup BackupRecord // what is known without the manifest
	Err    error
}

func (e *ManifestError) Error() string { return e.Err.Error() }

func (e *ManifestError) Unwrap() error { return e.Err }
