package config

// With CCF's defaults, a ledger file ends after 5 MB, and at the snapshot that follows each 10,000 transactions. A service
// with 100 transactions a second then makes about a thousand files a day. So the programs that keep nodes for years
// choose other defaults. They use a variable and no key, because a key would change the launch document that members have allowed.

const (
	// LargeFilesVariable is the environment variable that selects LargeFiles if it is true.
	LargeFilesVariable = "SYNOD_LARGE_LEDGER_FILES"
	// LargeFilesEnv sets it.
	LargeFilesEnv = LargeFilesVariable + "=true"

	// LargeChunkSize makes 64 files a day from 100 entries a second of 1,000 bytes each. It is no larger, because
	// a node that starts replays the entries after the newest snapshot, and these can fill a file.
	LargeChunkSize = 128 << 20
	// SnapshotPerFile is the value of Snapshots.TxCount with which snapshots follow the ends of ledger files. No
	// configuration file can have it.
	SnapshotPerFile = 0
)

// Defaults changes the values of the keys that a configuration lacks.
type Defaults func(*Config)

// LargeFiles is the Defaults with which the number of ledger files follows the bytes of the ledger.
func LargeFiles(c *Config) {
	c.Ledger.ChunkSize = LargeChunkSize
	c.Snapshots.TxCount = SnapshotPerFile
}
