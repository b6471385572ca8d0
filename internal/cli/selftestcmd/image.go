package selftestcmd

import (
	"encoding/hex"
	"errors"
	"fmt"

	"synod/internal/base/textfile"
	"synod/internal/crypto/attest"
	"synod/internal/image/launch"
	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/internal/verify/evidence"
)

// measured is an image and a machine's settings, with the values that follow from them.
type measured struct {
	*pack.Image
	document []byte
	cpuType  string
	cpus     int

	firmware, kernel, initrd []byte
	rtmr                     [2][48]byte // 1 and 2
	pcr                      [3][32]byte // 4, 9 and 11
}

func loadImage(o *options) (*measured, error) {
	image, err := pack.Open(o.image)
	if err != nil {
		return nil, err
	}
	m := &measured{Image: image, cpuType: o.cpuType, cpus: o.cpus}
	var uki, disk []byte
	for name, to := range map[string]*[]byte{
		pack.FirmwareFile: &m.firmware, pack.KernelFile: &m.kernel, pack.InitrdFile: &m.initrd,
		pack.UKIFile: &uki, pack.BootDiskFile: &disk, pack.LaunchFile: &m.document,
	} {
		const sizeMax = 512 << 20
		if *to, err = textfile.ReadBytes(image.Path(name), sizeMax); err != nil {
			return nil, err
		}
	}
	if o.launch != "" {
		if m.document, err = textfile.ReadBytes(o.launch, launch.DocumentSizeMax); err != nil {
			return nil, err
		}
	}
	boot, err := measure.ParseUKI(uki)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", image.Path(pack.UKIFile), err)
	}
	m.pcr, m.rtmr[1] = [3][32]byte{boot.PCR4(), boot.PCR9(), boot.PCR11()}, boot.RTMR2()
	m.rtmr[0], err = boot.RTMR1(disk)
	return m, err
}

// compare adds the steps that compare evidence with the computed values.
func (m *measured) compare(r *report, c *attest.Claims) {
	const (
		otherImage    = "if the machine runs this image, the computation is wrong for its firmware: send this report to the makers of Synod"
		otherDocument = "the machine has another launch document: pass it with --launch"
		ofProvider    = "only the machine's provider knows the right value"
	)
	text := hex.EncodeToString
	hostData := measure.HostData(m.document)
	switch {
	case c.Platform == attest.PlatformVirtual:
		given("", m.NodeSHA256)(r, c)
		return
	case c.TDX != nil:
		var rtmr3 [48]byte
		if c.TDX.ConfigID == [48]byte{} { // as in clouds
			rtmr3, hostData = measure.RTMR3(m.document), [32]byte{}
		}
		r.note("firmware", fmt.Sprintf("MRTD %x, RTMR0 %x", c.TDX.MRTD, c.TDX.RTMR[0]), evidence.NotCompared, ofProvider, "")
		r.equal("RTMR1", c.TDX.RTMR[1][:], text(m.rtmr[0][:]), otherImage)
		r.equal("RTMR2", c.TDX.RTMR[2][:], text(m.rtmr[1][:]), "a command line from outside changes it. Otherwise, "+otherImage)
		r.equal("RTMR3", c.TDX.RTMR[3][:], text(rtmr3[:]), otherDocument)
		if [2][48]byte(c.TDX.RTMR[1:3]) == m.rtmr {
			r.Warning = "" // about zero host data: the registers cover the binary
		}
	case c.Azure != nil:
		r.note("firmware", text(c.Azure.Firmware[:]), evidence.NotCompared, ofProvider, "")
		r.equal("PCR 4", c.Azure.PCR4[:], text(m.pcr[0][:]), otherImage)
		r.equal("PCR 9", c.Azure.PCR9[:], text(m.pcr[1][:]), otherImage)
		r.equal("PCR 11", c.Azure.PCR11[:], text(m.pcr[2][:]), otherImage)
	case m.cpuType == "":
		r.step(stepMeasurement, text(c.Measurement), errors.New("it depends on the machine's CPUs"), "pass their type and number with --cpu-type and --cpus")
	default:
		if want, err := measure.SNP(m.firmware, m.kernel, m.initrd, m.CommandLine, m.cpuType, m.cpus); err != nil {
			r.step(stepMeasurement, text(c.Measurement), err, "check --cpu-type")
		} else {
			r.equal(stepMeasurement, c.Measurement, text(want[:]), fmt.Sprintf("it was computed for %d × %s. Check that, and ", m.cpus, m.cpuType)+otherImage)
		}
	}
	r.equal(stepHostData, c.HostData[:], text(hostData[:]), otherDocument)
}
