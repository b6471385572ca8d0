package pack

import (
	"bytes"
	"io"
	"os"
	"time"

	"github.com/diskfs/go-diskfs/backend"
	"github.com/diskfs/go-diskfs/filesystem/fat16"
	"github.com/diskfs/go-diskfs/partition/gpt"
)

const (
	sector   = 512
	mebibyte = 1 << 20
	gibibyte = 1 << 30
	// tableSize is the size of a GPT with its header. The first one follows the protective MBR.
	tableSize = 33 * sector
	// bootPath is where firmware looks on a disk for which it has no boot option.
	bootPath = "EFI/BOOT/BOOTX64.EFI"
	label    = "SYNOD"
)

// makeBootDisk returns a disk with one EFI system partition, and one MiB before and after it.
func makeBootDisk(uki []byte) ([]byte, error) {
	// The tables of FAT16 take under one MiB, and it needs 4085 clusters.
	size := max(roundUp(int64(len(uki)), mebibyte)+mebibyte, 5*mebibyte)
	disk := &memoryDisk{head: make([]byte, size+2*mebibyte)}
	fat, err := fat16.Create(disk, size, mebibyte, sector, label, true)
	if err != nil {
		return nil, err
	}
	if err := fat.Mkdir("EFI/BOOT"); err != nil {
		return nil, err
	}
	f, err := fat.OpenFile(bootPath, os.O_CREATE|os.O_RDWR)
	if err != nil {
		return nil, err
	}
	if _, err := f.Write(uki); err != nil {
		return nil, err
	}
	// The library gives each entry the present time.
	epoch := time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, entry := range []string{label, "EFI", "EFI/.", "EFI/..", "EFI/BOOT", "EFI/BOOT/.", "EFI/BOOT/..", bootPath} {
		if err := fat.Chtimes(entry, epoch, epoch, epoch); err != nil {
			return nil, err
		}
	}
	return disk.head, partition(disk, size, int64(len(disk.head)))
}

// partition writes both GPTs. Their IDs are fixed, because firmware measures them.
func partition(disk *memoryDisk, size, diskSize int64) error {
	table := gpt.Table{
		GUID: "9A0F6C1E-53D2-4B7A-8E41-73796E6F6400", ProtectiveMBR: true, LogicalSectorSize: sector, PhysicalSectorSize: sector,
		Partitions: []*gpt.Partition{{
			Index: 1, Type: gpt.EFISystemPartition, GUID: "9A0F6C1E-53D2-4B7A-8E41-73796E6F6401", Name: label,
			Start: mebibyte / sector, End: uint64(mebibyte+size)/sector - 1, //nolint:gosec // a size is positive
		}},
	}
	return table.Write(disk, diskSize)
}

// grow returns a boot disk of a larger size, with GPTs that fit this size. So no firmware has a
// reason to repair them, which would change RTMR1.
func grow(boot []byte, size int64) (*memoryDisk, error) {
	disk := &memoryDisk{head: bytes.Clone(boot[:len(boot)-tableSize]), tail: make([]byte, tableSize), tailOffset: size - tableSize}
	return disk, partition(disk, int64(len(boot))-2*mebibyte, size)
}

// memoryDisk is a disk of which only the beginning and the end are used.
type memoryDisk struct {
	backend.Storage // nil: tables and FAT call only the methods below
	head, tail      []byte
	tailOffset      int64
}

func (d *memoryDisk) Writable() (backend.WritableFile, error) { return d, nil }

func (d *memoryDisk) ReadAt(p []byte, offset int64) (int, error) {
	b, err := d.at(offset, len(p))
	return copy(p, b), err
}

func (d *memoryDisk) WriteAt(p []byte, offset int64) (int, error) {
	b, err := d.at(offset, len(p))
	return copy(b, p), err
}

func (d *memoryDisk) at(offset int64, size int) ([]byte, error) {
	b := d.head
	if d.tail != nil && offset >= d.tailOffset {
		b, offset = d.tail, offset-d.tailOffset
	}
	if offset < 0 || offset+int64(size) > int64(len(b)) {
		return nil, io.ErrUnexpectedEOF
	}
	return b[offset:][:size], nil
}
