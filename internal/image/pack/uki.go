package pack

import (
	"bytes"
	"debug/pe"
	"encoding/binary"
	"errors"

	"synod/internal/image/measure"
)

var le = binary.LittleEndian

// makeUKI appends sections to systemd's stub (UAPI group, "Unified Kernel Image"). It adds no
// .osrel: the stub would make a second initrd of it.
//
//nolint:gosec // G115: each of the inputs is below fileSizeMax
func makeUKI(stub, kernel, initrd []byte, commandLine string) ([]byte, error) {
	const entrySize, page = 40, 4096
	e, err := measure.ParseEFI(stub)
	if err != nil {
		return nil, err
	}
	sections := []struct {
		name    string
		content []byte
	}{{".cmdline", []byte(commandLine)}, {".initrd", initrd}, {".linux", kernel}}
	entry := e.TableOffset + entrySize*len(e.Sections)
	fileUnit, memoryUnit := int(e.Header.FileAlignment), int(e.Header.SectionAlignment)
	switch {
	case e.Section(".linux") != nil:
		return nil, errors.New("it has a kernel already")
	case e.Header.DataDirectory[pe.IMAGE_DIRECTORY_ENTRY_SECURITY].Size != 0:
		return nil, errors.New("it is signed, and new sections would break the signature")
	case fileUnit == 0 || fileUnit > page || memoryUnit == 0 || memoryUnit > page || e.Header.SizeOfImage > fileSizeMax:
		return nil, errors.New("its alignment or size is invalid")
	case entry+entrySize*len(sections) > int(e.Header.SizeOfHeaders):
		return nil, errors.New("its header has no room for more sections")
	}
	uki := pad(bytes.Clone(stub), fileUnit)
	address := roundUp(int(e.Header.SizeOfImage), memoryUnit)
	for _, s := range sections {
		header := pe.SectionHeader32{
			VirtualSize: uint32(len(s.content)), VirtualAddress: uint32(address),
			SizeOfRawData: uint32(roundUp(len(s.content), fileUnit)), PointerToRawData: uint32(len(uki)),
			Characteristics: pe.IMAGE_SCN_CNT_INITIALIZED_DATA | pe.IMAGE_SCN_MEM_READ,
		}
		copy(header.Name[:], s.name)
		if _, err := binary.Encode(uki[entry:], le, header); err != nil {
			return nil, err
		}
		uki = pad(append(uki, s.content...), fileUnit)
		entry += entrySize
		address += roundUp(len(s.content), memoryUnit)
	}
	le.PutUint16(uki[e.HeaderOffset-18:], uint16(len(e.Sections)+len(sections))) // NumberOfSections
	le.PutUint32(uki[e.HeaderOffset+56:], uint32(address))                       // SizeOfImage
	le.PutUint32(uki[e.HeaderOffset+64:], 0)                                     // CheckSum, which firmware ignores
	return uki, nil
}
