package fakesnp

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/tee"
)

// Guest is a guest of a simulated CPU.
type Guest struct {
	Root *simulated.Root
	Chip *simulated.Chip
	// Image is what the host started. HostData is set by New.
	Image simulated.Guest
	// Policy is the security policy, whose digest the host data is.
	Policy string
	// UVM has the endorsements of the utility VM; nil: none.
	UVM []byte
	// Dir is the directory with the guest's files.
	Dir string
	// Replay, if set, is returned in place of each new report.
	Replay []byte

	reported *atomic.Pointer[snp.TCB] // copies of the guest share it
}

// New returns a guest with a security policy, and writes its files into dir. Change the guest
// before a node uses it.
func New(root *simulated.Root, chip *simulated.Chip, image simulated.Guest, policy, dir string) (*Guest, error) {
	image.HostData = sha256.Sum256([]byte(policy))
	g := &Guest{Root: root, Chip: chip, Image: image, Policy: policy, Dir: dir, reported: new(atomic.Pointer[snp.TCB])}
	return g, g.WriteFiles()
}

// WriteFiles writes the files that Azure's containers have.
func (g *Guest) WriteFiles() error {
	collateral, err := json.Marshal(map[string]string{
		"cacheControl": "0", "vcekCert": string(g.Chip.Endorsements()), "certificateChain": "", "tcbm": g.Chip.TCB.String(),
	})
	if err != nil {
		return err
	}
	files := map[string][]byte{"security-policy-base64": []byte(g.Policy), "host-amd-cert-base64": collateral}
	if g.UVM != nil {
		files["reference-info-base64"] = g.UVM
	}
	errs := []error{os.MkdirAll(g.Dir, 0o700)}
	for name, content := range files {
		text := base64.StdEncoding.EncodeToString(content)
		errs = append(errs, os.WriteFile(filepath.Join(g.Dir, name), []byte(text), 0o600))
	}
	return errors.Join(errs...)
}

// Machine is the guest as a node sees it. It has no network: endorsements come from the
// guest's files.
func (g *Guest) Machine() tee.Machine {
	return tee.Machine{
		TSM:    &tsm{provider: "sev_guest", report: g.Report, level: &g.Image.VMPL},
		Device: func() (*snp.Device, error) { return snp.SimulateDevice(g), nil },
		LookupEnv: func(name string) (string, bool) {
			if name != "UVM_SECURITY_CONTEXT_DIR" {
				return "", false
			}
			return g.Dir, true
		},
		Web:   Offline{},
		Roots: g.Root,
	}
}

// Offline refuses every request.
type Offline struct{}

// RoundTrip returns an error.
func (Offline) RoundTrip(r *http.Request) (*http.Response, error) {
	return nil, fmt.Errorf("a simulated machine has no network: %s", r.URL)
}

// Report returns a new signed report.
func (g *Guest) Report(data [64]byte) ([]byte, error) {
	if g.Replay != nil {
		return g.Replay, nil
	}
	report, err := g.Chip.Report(g.Image, data)
	if tcb := g.reported.Load(); tcb != nil && err == nil {
		copy(report[0x180:], tcb[:])
		err = g.Chip.Sign(report)
	}
	return report, err
}

// ReportTCB sets the reported TCB of later reports, as the host can while the guest runs. The
// chip's certificate stays, so these reports do not verify.
func (g *Guest) ReportTCB(tcb snp.TCB) { g.reported.Store(&tcb) }

// Key derives a key as AMD's firmware does (document 56860, MSG_KEY_REQ): from the chip, the
// host data, and the fields of the guest that the request selects.
func (g *Guest) Key(request [32]byte) (key [32]byte, err error) {
	const policy, measurement, tcb = 1 << 0, 1 << 3, 1 << 5
	if binary.LittleEndian.Uint32(request[16:]) < g.Image.VMPL {
		return key, errors.New("the key of a more privileged level")
	}
	secret := hmac.New(sha256.New, g.Chip.ID[:])
	secret.Write(request[:])
	secret.Write(g.Image.HostData[:])
	fields := binary.LittleEndian.Uint64(request[8:])
	if fields&policy != 0 {
		_ = binary.Write(secret, binary.LittleEndian, g.Image.Policy)
	}
	if fields&measurement != 0 {
		secret.Write(g.Image.Measurement[:])
	}
	if fields&tcb != 0 {
		for i, version := range request[24:] {
			if version > g.Chip.TCB[i] {
				return key, errors.New("the key of a later TCB version")
			}
		}
	}
	copy(key[:], secret.Sum(nil))
	return key, nil
}
