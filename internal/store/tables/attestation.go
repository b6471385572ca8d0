package tables

// AllowedToJoin is the value of every measurement that is allowed to join (CCF:
// include/ccf/service/code_status.h).
const AllowedToJoin = "AllowedToJoin"

// UVMEndorsements is one row of SNPUVMEndorsements. For each feed it has the lowest
// accepted security version (CCF: include/ccf/service/tables/uvm_endorsements.h).
type UVMEndorsements map[string]UVMEndorsement

// UVMEndorsement holds a security version number in decimal.
type UVMEndorsement struct {
	SVN string `json:"svn"`
}

// TCBVersion is one row of SNPTCBVersions. It has the lowest accepted version of each part,
// or nil if the row does not limit the part (CCF: include/ccf/pal/attestation_sev_snp.h,
// TcbVersionPolicy).
type TCBVersion struct {
	BootLoader *uint32 `json:"boot_loader,omitempty"`
	FMC        *uint32 `json:"fmc,omitempty"`
	Hexstring  *string `json:"hexstring,omitempty"`
	Microcode  *uint32 `json:"microcode,omitempty"`
	SNP        *uint32 `json:"snp,omitempty"`
	TEE        *uint32 `json:"tee,omitempty"`
}

// NodeStatement is one row of NodeStatements.
type NodeStatement struct {
	HostData  string `json:"host_data"` // hex; the payload of the statement
	Policy    string `json:"policy"`    // hex SHA-256 of the node join policy that accepted the statement
	Statement Bytes  `json:"statement"` // COSE_Sign1, with its receipts
}
