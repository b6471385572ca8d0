package launch

import "regexp"

// CommandLine is the kernel's command line. The init refuses any other. The kernel takes no
// randomness from the host's boot loader, and ends at its first internal error. It does not
// test the timer's interrupt: on a busy host that test fails, and the kernel panics.
const CommandLine = "console=ttyS0,115200 quiet no_timer_check panic=-1 oops=panic random.trust_cpu=on random.trust_bootloader=off"

// DiskLabel is the label of the data disk: ext4 on a whole disk, without partitions.
const DiskLabel = "synod-data"

// Files in the root of the data disk.
const (
	DocumentFile = "launch.json"
	ValuesFile   = "values.json"
)

// Directories in the root of the data disk. The init creates those that are missing.
const (
	LedgerDir           = "ledger"
	SnapshotsDir        = "snapshots"
	SealedDir           = "sealed"
	PreviouslySealedDir = "previously_sealed"
	KeptDir             = "kept" // ledger files that the node only reads
	EndorsementsDir     = "endorsements"
)

// SeatDir is the directory of a seat in the root of the data disk. Each of its nodes has its own Dirs below it,
// except EndorsementsDir.
const SeatDir = "seat"

// Dirs returns the directories of the data disk.
func Dirs() []string {
	return []string{LedgerDir, SnapshotsDir, SealedDir, PreviouslySealedDir, KeptDir, EndorsementsDir}
}

// Paths inside the machine. All but the first are in memory.
const (
	DataDir    = "/data"
	InputDir   = "/run/input" // PolicyFile, ConfigFile and FilesDir
	FilesDir   = InputDir + "/files"
	PolicyFile = InputDir + "/launch.base64"
	ConfigFile = InputDir + "/config.json"
	OutputDir  = "/run/node" // the node's working directory
)

// The node's public output files, which Status lines carry. A joining node writes only the first.
const (
	NodeCertificateFile    = "node_cert.pem"
	ServiceCertificateFile = "service_cert.pem"
)

// Limits of what the init reads from the disk. Sizes are in bytes.
const (
	DocumentSizeMax = 64 << 10
	ValuesSizeMax   = 256 << 10
	FilesMax        = 1024     // files that the values name
	FilesSizeMax    = 16 << 20 // of these files together
)

var endorsementName = regexp.MustCompile(`^\w{1,160}\.pem$`)

// IsEndorsement reports whether a machine tells its host of the file in EndorsementsDir with this name.
func IsEndorsement(name string) bool { return endorsementName.MatchString(name) }

// Status is a line of JSON on the machine's second serial port. It has a file, or says how the
// machine ended. Nothing authenticates it.
type Status struct {
	File    string `json:"file,omitempty"`
	Content []byte `json:"content,omitempty"`
	// Exit is the node's exit code, in the form of a shell's $?.
	Exit *int `json:"exit,omitempty"`
	// Error is why the init has stopped the machine.
	Error string `json:"error,omitempty"`
}

// Default returns the launch document that a release ships. Its bytes are part of the release's
// policy file. The time servers belong to three organisations, so one of them can fail or lie.
//
// THIM is Azure's cache of AMD's certificates. It helps when AMD limits the rate or lacks a CPU.
// It comes last, because outside Azure its address is another service's, or nobody's.
func Default() []byte {
	return []byte(`{
  "log_level": "Info",
  "time": {"servers": ["time.cloudflare.com", "nts.netnod.se", "ptbtime1.ptb.de"]},
  "node": {
    "attestation": {
      "require_hardware": true,
      "snp_endorsements_servers": [{"type": "AMD"}, {"type": "Azure"}, {"type": "THIM"}],
      "tdx_collateral_servers": [{
        "url": "api.trustedservices.intel.com",
        "root_crl_url": "https://certificates.trustedservices.intel.com/IntelSGXRootCA.der"
      }]
    },
    "files_cleanup": {"max_snapshots": 5},
    "ledger": {"fetch_missing_files": true},
    "network": {
      "node_to_node_interface": {"bind_address": "0.0.0.0:8001"},
      "rpc_interfaces": {
        "main": {"bind_address": "0.0.0.0:8000", "http_configuration": {"max_body_size": "16MB"}}
      }
    }
  }
}
`)
}
