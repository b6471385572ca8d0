package packtest

import (
	"bytes"
	"debug/elf"
	"debug/pe"
	"encoding/binary"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
)

var le = binary.LittleEndian

// Write writes the parts into a directory, a licence, and the programs synod-init and synod-node.
func Write(dir string) error {
	const licenses = "share/doc/licenses"
	if err := os.MkdirAll(filepath.Join(dir, licenses), 0o700); err != nil {
		return err
	}
	for name, content := range map[string][]byte{
		"vmlinuz":     EFI(".text", "a kernel"),
		"stub.efi":    EFI(".text", "a stub", ".sbat", "sbat,1\n", ".sdmagic", "#### LoaderInfo: systemd-stub 257 ####"),
		"firmware.fd": Firmware(),
		"synod-init":  Program(elf.EM_X86_64, elf.PT_LOAD, "an init"),
		"synod-node":  Program(elf.EM_X86_64, elf.PT_LOAD, "a node"),

		licenses + "/linux.copyright": []byte("a notice"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

func encode(values ...any) (b []byte) {
	for _, v := range values {
		b, _ = binary.Append(b, le, v) // all have a fixed size
	}
	return b
}

// EFI returns an EFI program with sections, given as pairs of a name and a short content.
//
//nolint:gosec // G115: the sizes are small
func EFI(pairs ...string) []byte {
	count := len(pairs) / 2
	dos := make([]byte, 0x80)
	copy(dos, "MZ")
	dos[0x3c] = 0x80
	headers := encode(dos, []byte("PE\x00\x00"),
		pe.FileHeader{Machine: pe.IMAGE_FILE_MACHINE_AMD64, NumberOfSections: uint16(count), SizeOfOptionalHeader: 240},
		pe.OptionalHeader64{
			Magic: 0x20b, SectionAlignment: 4096, FileAlignment: 512, SizeOfImage: uint32(count+1) * 4096, SizeOfHeaders: 1024,
			Subsystem: pe.IMAGE_SUBSYSTEM_EFI_APPLICATION, NumberOfRvaAndSizes: 16,
		})
	file := make([]byte, 1024+512*count)
	for i := range count {
		s := pe.SectionHeader32{VirtualSize: uint32(len(pairs[2*i+1])), VirtualAddress: uint32(i+1) * 4096, SizeOfRawData: 512, PointerToRawData: uint32(1024 + 512*i)}
		copy(s.Name[:], pairs[2*i])
		headers = encode(headers, s)
		copy(file[s.PointerToRawData:], pairs[2*i+1])
	}
	copy(file, headers)
	return file
}

// Program returns an ELF file with one segment.
func Program(machine elf.Machine, segment elf.ProgType, content string) []byte {
	return encode(
		elf.Header64{
			Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: 1,
			Entry: 120, Phoff: 64, Ehsize: 64, Phentsize: 56, Phnum: 1,
		},
		elf.Prog64{Type: uint32(segment), Off: 120, Filesz: uint64(len(content))}, []byte(content)) //nolint:gosec // a constant of package elf
}

// Firmware returns two pages with OVMF's tables. Its SEV metadata is at the beginning.
func Firmware() []byte {
	firmware := bytes.Repeat([]byte{0x90}, 8192)
	copy(firmware, encode([]byte("ASEV"), []uint32{
		16 + 5*12, 1, 5, // size, version, sections
		0x800000, 0x3000, 1, 0x803000, 0x1000, 2, 0x804000, 0x1000, 3, 0x805000, 0x1000, 4, 0x806000, 0x1000, 0x10,
	}))
	entry := func(guid string, content []byte) []byte {
		id, _ := hex.DecodeString(guid)
		return encode(content, uint16(len(content)+18), id) //nolint:gosec // small
	}
	table := entry("de82b596b21ff745baeaa366c55a082d", slices.Concat(
		entry("666588dc4a989847a75e5585a7bf67cc", encode(uint32(8192))),
		entry("1f3755723b3a044b927b1da6efa8d454", encode(uint32(0x806c00), uint32(0x400))),
		entry("de71f7007e1acb4f890e68c77e2fb44e", encode(uint32(0x80b004))),
	))
	copy(firmware[len(firmware)-32-len(table):], table)
	return firmware
}
