package model

// BackupCheck is the result of verifying a backup.
type BackupCheck struct {
	Files      int    `json:"files"`
	SizeBytes  int64  `json:"sizeBytes"`
	Entries    uint64 `json:"entries"`
	SignedUpTo string `json:"signedUpTo"` // a transaction ID
}
