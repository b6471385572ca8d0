package fakesnp

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/hex"
	"io"
	"net/http"
	"sync"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// Azure is a simulated confidential virtual machine of Azure. Change it before a node uses it.
type Azure struct {
	Root *simulated.Root
	Chip *simulated.Chip
	// Firmware is what the chip's report is about.
	Firmware simulated.Guest
	Boot     simulated.Boot
	// Key is the TPM's attestation key. Machines share one by default: it takes long to make.
	Key *rsa.PrivateKey
}

var sharedKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

// NewAzure returns a machine on a chip.
func NewAzure(root *simulated.Root, chip *simulated.Chip, firmware simulated.Guest, boot simulated.Boot) (*Azure, error) {
	key, err := sharedKey()
	return &Azure{Root: root, Chip: chip, Firmware: firmware, Boot: boot, Key: key}, err
}

// Measurement returns the measurement in the machine's evidence.
func (a *Azure) Measurement() []byte {
	return (&attest.AzureCVM{Firmware: a.Firmware.Measurement, PCR4: a.Boot.PCR4, PCR9: a.Boot.PCR9, PCR11: a.Boot.PCR11}).Measurement()
}

// HostData returns the host data in the machine's evidence.
func (a *Azure) HostData() [32]byte { return a.Boot.Document }

// Machine is the machine as a node sees it. Its network has only the server that Configure adds.
func (a *Azure) Machine() tee.Machine {
	m := bareMachine(a.Root, a)
	m.TPM = a.open
	return m
}

func (a *Azure) open() (io.ReadWriteCloser, error) {
	report, err := a.Chip.HCLReport(a.Firmware, &a.Key.PublicKey)
	return &simulated.TPM{PCRs: a.Boot.PCRs(), Report: report, Key: a.Key}, err
}

const certificatesHost = "azure.invalid"

// Configure adds to a node's configuration what the image's init adds, and the simulated server of
// the chip's certificates.
func (a *Azure) Configure(cfg *config.Attestation) {
	cfg.LaunchDocumentSHA256 = hex.EncodeToString(a.Boot.Document[:])
	cfg.EndorsementsServers = append(cfg.EndorsementsServers, config.EndorsementsServer{Type: config.EndorsementsAzure, URL: certificatesHost})
}

// Evidence returns evidence as a node makes it, but also if it is invalid.
func (a *Azure) Evidence(data [64]byte) (attest.Quote, error) {
	device, err := a.open()
	if err != nil {
		return attest.Quote{}, err
	}
	evidence, _, err := azurecvm.Collect(device, a.Boot.Document, data)
	return attest.Quote{Format: attest.FormatAzureCVMv2, Evidence: evidence, Endorsements: a.Chip.Endorsements()}, err
}

// RoundTrip responds with the chip's certificates.
func (a *Azure) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Hostname() != certificatesHost {
		return Offline{}.RoundTrip(r)
	}
	return respond(http.StatusOK, nil, a.Chip.Endorsements()), nil
}
