package measure

import (
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// CPUsMax is the largest number of virtual CPUs that SNP accepts.
const CPUsMax = 512

const pageSize = 4096

// Types of pages in SNP_LAUNCH_UPDATE (AMD publication 56860, "SEV Secure Nested Paging Firmware ABI").
const (
	pageNormal  = 1
	pageVMSA    = 2
	pageZero    = 3
	pageSecrets = 5
	pageCPUID   = 6
)

// vmsaAddress is the address under which KVM adds the state of each CPU.
const vmsaAddress = 0xffff_ffff_f000

var le = binary.LittleEndian

// SNP returns the launch measurement of a machine that QEMU and KVM start with these files,
// kernel-hashes=on, and no guest feature but SEV-SNP itself. cpuType is the argument of QEMU's -cpu.
func SNP(firmware, kernel, initrd []byte, commandLine string, cpuType string, cpus int) ([48]byte, error) {
	var d launchDigest
	signature, err := cpuSignature(cpuType)
	if err != nil {
		return d, err
	}
	if cpus < 1 || cpus > CPUsMax {
		return d, fmt.Errorf("%d CPUs: the number must be from 1 to %d", cpus, CPUsMax)
	}
	info, err := parseOVMF(firmware)
	if err != nil {
		return d, fmt.Errorf("firmware: %w", err)
	}
	address := 1<<32 - uint64(len(firmware))
	for page := range slices.Chunk(firmware, pageSize) {
		d.add(pageNormal, address, page)
		address += pageSize
	}
	if err := d.addSections(info, hashTable(kernel, initrd, commandLine)); err != nil {
		return launchDigest{}, fmt.Errorf("firmware: %w", err)
	}
	d.add(pageVMSA, vmsaAddress, vmsa(resetVector, signature))
	other := vmsa(info.otherCPUsStart, signature)
	for range cpus - 1 {
		d.add(pageVMSA, vmsaAddress, other)
	}
	return d, nil
}

type launchDigest [48]byte

// add hashes the structure PAGE_INFO of one page. Only normal pages and VMSAs have a content.
func (d *launchDigest) add(kind byte, address uint64, content []byte) {
	var info [0x70]byte
	copy(info[:], d[:])
	if content != nil {
		sum := sha512.Sum384(content)
		copy(info[0x30:], sum[:])
	}
	info[0x60], info[0x62] = byte(len(info)), kind
	le.PutUint64(info[0x68:], address)
	*d = sha512.Sum384(info[:])
}

// addSections adds the memory that the firmware asks the host to prepare.
func (d *launchDigest) addSections(info *ovmf, hashes []byte) error {
	covered := false
	for _, s := range info.sections {
		kind := byte(pageZero)
		switch s.Type {
		case sectionMemory, sectionCallingArea:
		case sectionSecrets:
			kind = pageSecrets
		case sectionCPUID:
			kind = pageCPUID
		case sectionKernelHashes:
			offset := info.hashTable - s.Address
			if s.Size != pageSize || offset >= pageSize || int(offset)+len(hashes) > pageSize {
				return fmt.Errorf("the table of kernel hashes at %#x is outside its page at %#x", info.hashTable, s.Address)
			}
			page := make([]byte, pageSize)
			copy(page[offset:], hashes)
			d.add(pageNormal, uint64(s.Address), page)
			covered = true
			continue
		default:
			return fmt.Errorf("its SEV metadata has a section of the unknown type %#x", s.Type)
		}
		for offset := uint64(0); offset < uint64(s.Size); offset += pageSize {
			d.add(kind, uint64(s.Address)+offset, nil)
		}
	}
	if !covered {
		return errors.New("it has no page for kernel hashes, so the measurement would not cover the kernel" + useOurs)
	}
	return nil
}

// hashTable returns the table with which the firmware checks the files that QEMU gives it.
func hashTable(kernel, initrd []byte, commandLine string) []byte {
	const header, entry = 16 + 2, 16 + 2 + sha256.Size
	table := le.AppendUint16(guid("9438d606-4f22-4cc9-b479-a793d411fd21"), header+3*entry)
	add := func(id string, content []byte) {
		sum := sha256.Sum256(content)
		table = append(le.AppendUint16(append(table, guid(id)...), entry), sum[:]...)
	}
	add("97d02dd8-bd20-4c94-aa78-e7714d36ab2a", []byte(commandLine+"\x00"))
	add("44baf731-3a2f-4bd7-9af1-41e29169781d", initrd)
	add("4de79437-abd2-427f-b835-d5b172d2045b", kernel)
	return table
}
