package measure

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// useOurs ends the errors for firmware of another kind.
const useOurs = "; use firmware.fd of a release's image: a stock AmdSev build of OVMF also starts programs that are not measured"

// Types of sections in OVMF's SEV metadata (OvmfPkg/ResetVector/X64/OvmfSevMetadata.asm).
const (
	sectionMemory       = 1
	sectionSecrets      = 2
	sectionCPUID        = 3
	sectionCallingArea  = 4
	sectionKernelHashes = 0x10
)

// OVMF has about seven sections, with a few MiB.
const sectionsMax, sectionSizeMax = 64, 64 << 20

// ovmf is what the firmware tells the host about its launch.
type ovmf struct {
	otherCPUsStart uint32 // where all CPUs but the first begin
	hashTable      uint32 // the address of the kernel hashes
	sections       []ovmfSection
}

type ovmfSection struct{ Address, Size, Type uint32 }

func parseOVMF(firmware []byte) (*ovmf, error) {
	if len(firmware) == 0 || len(firmware)%pageSize != 0 {
		return nil, fmt.Errorf("%d bytes are not whole pages", len(firmware))
	}
	// The table ends before the reset vector. It is itself an entry, whose content is entries.
	id, table, _ := lastEntry(firmware[:len(firmware)-32])
	if !bytes.Equal(id, guid("96b582de-1fb2-45f7-baea-a366c55a082d")) {
		return nil, errors.New("it does not end with OVMF's table" + useOurs)
	}
	info := &ovmf{
		otherCPUsStart: lookUp(table, "00f771de-1a7e-4fcb-890e-68c77e2fb44e"),
		hashTable:      lookUp(table, "7255371f-3a3b-4b04-927b-1da6efa8d454"),
	}
	fromEnd := int64(lookUp(table, "dc886566-984a-4798-a75e-5585a7bf67cc"))
	if info.otherCPUsStart == 0 || fromEnd < 16 || fromEnd > int64(len(firmware)) {
		return nil, errors.New("it has no metadata for SEV-SNP" + useOurs)
	}
	metadata := firmware[int64(len(firmware))-fromEnd:]
	count := le.Uint32(metadata[12:])
	if string(metadata[:4]) != "ASEV" || le.Uint32(metadata[8:]) != 1 || count > sectionsMax {
		return nil, errors.New("its SEV metadata is damaged, or not of version 1")
	}
	info.sections = make([]ovmfSection, count)
	if _, err := binary.Decode(metadata[16:], le, info.sections); err != nil {
		return nil, errors.New("its SEV metadata is cut off")
	}
	for _, s := range info.sections {
		if s.Address%pageSize != 0 || s.Size%pageSize != 0 || s.Size > sectionSizeMax {
			return nil, fmt.Errorf("its SEV metadata has an invalid section of %d bytes at %#x", s.Size, s.Address)
		}
	}
	return info, nil
}

// lastEntry splits off the entry that ends b: content, length, GUID. It returns nil if there is none.
func lastEntry(b []byte) (id, content, before []byte) {
	const trailer = 2 + 16
	if len(b) < trailer {
		return nil, nil, nil
	}
	size := int(le.Uint16(b[len(b)-trailer:]))
	if size < trailer || size > len(b) {
		return nil, nil, nil
	}
	return b[len(b)-16:], b[len(b)-size : len(b)-trailer], b[:len(b)-size]
}

// lookUp returns the first number in an entry of the table, or 0.
func lookUp(table []byte, name string) uint32 {
	for len(table) > 0 {
		id, content, before := lastEntry(table)
		if bytes.Equal(id, guid(name)) && len(content) >= 4 {
			return le.Uint32(content)
		}
		table = before
	}
	return 0
}

// guid returns a constant GUID in UEFI's order of bytes.
func guid(text string) []byte {
	b, _ := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	slices.Reverse(b[:4])
	slices.Reverse(b[4:6])
	slices.Reverse(b[6:8])
	return b
}
