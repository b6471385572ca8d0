package measure

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"
)

// stubVersion begins the section .sdmagic of the stub whose events this file knows. Other
// versions measure other sections, and from 258 on firmware does not see the kernel.
const stubVersion = "#### LoaderInfo: systemd-stub 257"

// Events of the firmware (TCG PC Client Platform Firmware Profile).
var (
	callingApplication = []byte("Calling EFI Application from Boot Option")
	separator          = make([]byte, 4)
	exitInvoked        = []byte("Exit Boot Services Invocation")
	exitReturned       = []byte("Exit Boot Services Returned with Success")
)

// Boot has what is measured when firmware starts a unified kernel image (UKI) as its first boot
// option, with no command line and no files from outside.
type Boot struct {
	uki, kernel []byte   // as Authenticode hashes them
	sections    [][]byte // the stub's events
	inputs      [][]byte // the kernel's events
}

// ParseUKI finds the events of a UKI.
func ParseUKI(file []byte) (*Boot, error) {
	uki, err := ParseEFI(file)
	if err != nil {
		return nil, err
	}
	if magic := uki.Section(".sdmagic"); !bytes.HasPrefix(magic, []byte(stubVersion)) {
		return nil, fmt.Errorf("the registers can be computed only for systemd-stub 257, and this stub calls itself %.80q", magic)
	}
	for _, name := range []string{".osrel", ".ucode", ".splash", ".dtb", ".uname", ".pcrsig", ".pcrpkey", ".profile", ".dtbauto", ".hwids"} {
		if uki.Section(name) != nil {
			return nil, fmt.Errorf("the registers cannot be computed for a UKI with the section %s", name)
		}
	}
	kernel, err := ParseEFI(uki.Section(".linux"))
	if err != nil {
		return nil, fmt.Errorf("kernel: %w", err)
	}
	b := &Boot{uki: uki.authenticode(), kernel: kernel.authenticode()}
	for _, name := range []string{".linux", ".cmdline", ".initrd", ".sbat"} { // in the stub's order
		content := uki.Section(name)
		if len(content) == 0 {
			return nil, fmt.Errorf("the UKI has no section %s", name)
		}
		b.sections = append(b.sections, []byte(name+"\x00"), content)
	}
	var options []byte
	for _, unit := range utf16.Encode([]rune(string(uki.Section(".cmdline")) + "\x00")) {
		options = le.AppendUint16(options, unit)
	}
	b.inputs = [][]byte{options, uki.Section(".initrd")}
	return b, nil
}

// PCR4 returns the register with the programs that the firmware has loaded: the UKI and its kernel.
func (b *Boot) PCR4() [32]byte { return pcr(callingApplication, separator, b.uki, b.kernel) }

// PCR9 returns the register with the command line and the initrd that the kernel got.
func (b *Boot) PCR9() [32]byte { return pcr(b.inputs...) }

// PCR11 returns the register with the sections of the UKI.
func (b *Boot) PCR11() [32]byte { return pcr(b.sections...) }

// RTMR1 returns TDX's register for the events of PCR 2 to 6 (UEFI specification, 38.4.1). They
// include the partition table. disk is the boot disk, of which the first 34 sectors are enough.
func (b *Boot) RTMR1(disk []byte) ([48]byte, error) {
	table, err := gptEvent(disk)
	if err != nil {
		return [48]byte{}, err
	}
	return rtmr(callingApplication, separator, table, b.uki, b.kernel, exitInvoked, exitReturned), nil
}

// RTMR2 returns TDX's register for the events of PCR 8 to 15.
func (b *Boot) RTMR2() [48]byte { return rtmr(slices.Concat(b.sections, b.inputs)...) }

// HostData returns the digest that binds a launch document.
func HostData(document []byte) [32]byte { return sha256.Sum256(document) }

// PCR14 returns the register after the init has bound a launch document.
func PCR14(document []byte) [32]byte { return pcr(document) }

// RTMR3 returns the register after the init has bound a launch document, where MRCONFIGID is zero.
func RTMR3(document []byte) [48]byte { return rtmr(document) }

// gptEvent returns the structure UEFI_GPT_DATA: the header, and the partitions that are in use.
func gptEvent(disk []byte) ([]byte, error) {
	const sector, headerSize, entries, entrySize = 512, 92, 128, 128
	if len(disk) < 2*sector+entries*entrySize || string(disk[sector:][:8]) != "EFI PART" {
		return nil, errors.New("the boot disk has no GUID partition table")
	}
	header := disk[sector:][:headerSize]
	if le.Uint64(header[72:]) != 2 || le.Uint32(header[80:]) != entries || le.Uint32(header[84:]) != entrySize {
		return nil, errors.New("the partition table of the boot disk does not have 128 entries from sector 2 on")
	}
	var used []byte
	for entry := range slices.Chunk(disk[2*sector:][:entries*entrySize], entrySize) {
		if [16]byte(entry) != [16]byte{} {
			used = append(used, entry...)
		}
	}
	return slices.Concat(header, le.AppendUint64(nil, uint64(len(used))/entrySize), used), nil
}

func pcr(events ...[]byte) [32]byte  { return [32]byte(replay(sha256.New(), events)) }
func rtmr(events ...[]byte) [48]byte { return [48]byte(replay(sha512.New384(), events)) }

// replay extends a register, from zero, with the digest of each event.
func replay(h hash.Hash, events [][]byte) []byte {
	sum := func(b []byte) []byte {
		h.Reset()
		h.Write(b)
		return h.Sum(nil)
	}
	register := make([]byte, h.Size())
	for _, event := range events {
		register = sum(append(register, sum(event)...))
	}
	return register
}
