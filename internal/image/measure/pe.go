package measure

import (
	"bytes"
	"cmp"
	"debug/pe"
	"errors"
	"fmt"
	"slices"
)

// EFI is a program for UEFI on x86-64, in the format PE32+.
type EFI struct {
	Header   pe.OptionalHeader64
	Sections []pe.SectionHeader
	// HeaderOffset is where Header is in the file, and TableOffset where the table of sections is.
	HeaderOffset, TableOffset int

	file []byte
}

// Offsets in the optional header.
const (
	checksumOffset     = 64
	certificatesOffset = 144
)

// ParseEFI reads the headers of a program, and checks that all that they name is in the file.
func ParseEFI(file []byte) (*EFI, error) {
	if len(file) < 0x40 || string(file[:2]) != "MZ" {
		return nil, errors.New("not an EFI program")
	}
	f, err := pe.NewFile(bytes.NewReader(file))
	if err != nil {
		return nil, fmt.Errorf("not an EFI program: %w", err)
	}
	header, ok := f.OptionalHeader.(*pe.OptionalHeader64)
	if !ok || f.Machine != pe.IMAGE_FILE_MACHINE_AMD64 || header.NumberOfRvaAndSizes <= pe.IMAGE_DIRECTORY_ENTRY_SECURITY {
		return nil, errors.New("not an EFI program for x86-64")
	}
	e := &EFI{Header: *header, HeaderOffset: int(le.Uint32(file[0x3c:])) + 24, file: file}
	e.TableOffset = e.HeaderOffset + int(f.SizeOfOptionalHeader)
	inside := e.TableOffset+40*len(f.Sections) <= int(header.SizeOfHeaders)
	total := int(header.SizeOfHeaders) + e.certificatesSize()
	for _, s := range f.Sections {
		inside = inside && (s.Size == 0 || int(s.Offset)+int(s.Size) <= len(file))
		total += int(s.Size)
		e.Sections = append(e.Sections, s.SectionHeader)
	}
	if !inside || total > len(file) {
		return nil, errors.New("the EFI program is cut off, or its sections overlap")
	}
	return e, nil
}

// Section returns the content of the first section with a name, or nil. The zeros that a loader
// adds to a section that is longer in memory are not included.
func (e *EFI) Section(name string) []byte {
	for _, s := range e.Sections {
		if s.Name == name && s.Size > 0 {
			return e.file[s.Offset:][:min(s.Size, s.VirtualSize)]
		}
	}
	return nil
}

func (e *EFI) certificatesSize() int {
	return int(e.Header.DataDirectory[pe.IMAGE_DIRECTORY_ENTRY_SECURITY].Size)
}

// authenticode returns the bytes that firmware hashes: all but the checksum and the signatures
// ("Windows Authenticode Portable Executable Signature Format").
func (e *EFI) authenticode() []byte {
	checksum, certificates := e.HeaderOffset+checksumOffset, e.HeaderOffset+certificatesOffset
	hashed := slices.Concat(e.file[:checksum], e.file[checksum+4:certificates], e.file[certificates+8:e.Header.SizeOfHeaders])
	total := int(e.Header.SizeOfHeaders)
	sections := slices.Clone(e.Sections)
	slices.SortStableFunc(sections, func(a, b pe.SectionHeader) int { return cmp.Compare(a.Offset, b.Offset) })
	for _, s := range sections {
		if s.Size > 0 {
			hashed = append(hashed, e.file[s.Offset:][:s.Size]...)
			total += int(s.Size)
		}
	}
	return append(hashed, e.file[total:len(e.file)-e.certificatesSize()]...)
}
