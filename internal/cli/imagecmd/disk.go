package imagecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/image/seatfiles"
	"synod/internal/image/vm"
	"synod/internal/store/wholefile"
)

// sizeMax is the size of the largest VHD, in GiB.
const sizeMax = 2040

const formatsHelp = `Formats: raw; azure, a fixed VHD; google, a tar.gz with disk.raw.`

// disk is the result of synod image disk.
type disk struct {
	File     string     `json:"file"`
	Format   diskFormat `json:"format"`
	HostData string     `json:"host_data,omitempty"`
}

func (d *disk) addFlags(c *cobra.Command) {
	d.Format = diskFormat(pack.Raw)
	c.Flags().Var(&d.Format, "format", "format of the disk")
	c.Flags().StringVar(&d.File, "out", "", "new `file` for the disk")
}

func (d *disk) check(c *cobra.Command) error {
	if _, err := os.Lstat(d.File); err == nil {
		return hint.Add(fmt.Errorf("%s exists", d.File), "name a new file, since a disk may hold a ledger")
	}
	return required(c, "out")
}

func newBootDisk(env *command.Env) *cobra.Command {
	var d disk
	c := &cobra.Command{
		Use:   "boot IMAGE --out FILE",
		Short: "Write the boot disk of an image for a cloud",
		Long: formatsHelp + `

Google's disk has 10 GiB. Give the machine a boot disk of exactly this size: its
partition table is measured.`,
		Example: "  synod image disk boot my-image --format azure --out boot.vhd",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	d.addFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := d.check(c); err != nil {
			return err
		}
		image, err := load(args[0])
		if err != nil {
			return err
		}
		if err := image.WriteBootDisk(d.File, pack.DiskFormat(d.Format)); err != nil {
			return err
		}
		return p.Line(d, "%s is the boot disk, in the format %s", d.File, d.Format)
	}
	return c
}

func newDataDisk(env *command.Env) *cobra.Command {
	var (
		d                     disk
		document, values, dir string
		size                  int64
	)
	c := &cobra.Command{
		Use:   "data --launch FILE --values FILE --out FILE",
		Short: "Make the data disk of a node",
		Long: `Checks a launch document and a node's values, and puts both on a new ext4 disk,
with the files that the values name. The node keeps its ledger there. Needs mke2fs.
For the command Recover, it adds the directories ledger, snapshots and
previously_sealed from beside these files. With the key seat, the disk has the
host's private key.

` + formatsHelp,
		Example: "  synod image disk data --launch launch.json --values values.json --size 1 --out data.raw",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	d.addFlags(c)
	c.Flags().StringVar(&document, "launch", "", "the launch document, as a `file`")
	c.Flags().StringVar(&values, "values", "", "the node's values, as a `file`")
	c.Flags().StringVar(&dir, "files", "", "`directory` with the files that the values name (default: that of --values)")
	c.Flags().Int64Var(&size, "size", 16, "size of the disk in `GiB`")
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		if err := required(c, "launch", "values"); err != nil {
			return err
		}
		if size < 1 || size > sizeMax {
			return command.Usagef(c, "--size is %d, want 1 to %d GiB", size, sizeMax)
		}
		if err := d.check(c); err != nil {
			return err
		}
		if dir == "" {
			dir = filepath.Dir(values)
		}
		files, node, err := readFiles(document, values, dir)
		if err != nil {
			return err
		}
		// Beside the result, since the system's temporary directory may be in memory.
		temp, err := os.MkdirTemp(filepath.Dir(d.File), ".synod-disk")
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
		root, raw := filepath.Join(temp, "root"), filepath.Join(temp, "disk")
		for name, content := range files {
			if err := command.WriteFile(filepath.Join(root, name), content); err != nil {
				return err
			}
		}
		if node.Recovers {
			if err := copyLedger(c.Context(), root, dir); err != nil {
				return err
			}
		}
		if err := vm.MakeDisk(c.Context(), raw, root, size<<30); err != nil {
			return err
		}
		if err := pack.ConvertDisk(d.File, pack.DiskFormat(d.Format), raw); err != nil {
			return err
		}
		if node.Seat != nil {
			command.Note(env, "%s has the host's private key: let only its machine read it", d.File)
		}
		d.HostData = sha256hex.Sum(files[launch.DocumentFile])
		return p.Line(d, "%s is the data disk, in the format %s. Its launch document has the SHA-256 %s", d.File, d.Format, d.HostData)
	}
	return c
}

// readFiles returns the files of a data disk by their names, if the init would accept them.
func readFiles(document, values, dir string) (_ map[string][]byte, _ *launch.Node, err error) {
	files := map[string][]byte{}
	if files[launch.DocumentFile], err = readDocument(document); err != nil {
		return nil, nil, err
	}
	if files[launch.ValuesFile], err = textfile.ReadBytes(values, launch.ValuesSizeMax); err != nil {
		return nil, nil, err
	}
	node, err := launch.Merge(files[launch.DocumentFile], files[launch.ValuesFile], launch.Options{})
	if err != nil {
		// Merge calls the files by their names on the disk.
		return nil, nil, fmt.Errorf("no machine starts with %s: %w", values, errors.Unwrap(err))
	}
	total := 0
	read := seatfiles.Reader(func(name string) ([]byte, error) {
		content, err := textfile.ReadBytes(filepath.Join(dir, name), launch.FilesSizeMax)
		if err != nil {
			return nil, hint.Add(fmt.Errorf("a file that %s names: %w", values, err), "--files names the directory of these files")
		}
		total += len(content)
		if total > launch.FilesSizeMax {
			return nil, fmt.Errorf("the files that %s names have more than %d bytes together", values, launch.FilesSizeMax)
		}
		files[name] = content
		return content, nil
	})
	for _, name := range node.Files {
		_, err = read.Public(name) // the host can read the disk
		if err != nil {
			return nil, nil, err
		}
	}
	if node.Seat != nil {
		_, err = seatfiles.Config(node.Seat, read)
	}
	return files, node, err
}

// readDocument returns a launch document, if the init would accept it.
func readDocument(path string) ([]byte, error) {
	text, err := textfile.ReadBytes(path, launch.DocumentSizeMax)
	if err != nil {
		return nil, err
	}
	if err := launch.CheckDocument(text); err != nil {
		return nil, fmt.Errorf("no machine starts with %s: %w", path, err)
	}
	return text, nil
}

// copyLedger copies the directories from which a node recovers a service.
func copyLedger(ctx context.Context, to, from string) error {
	if entries, err := os.ReadDir(filepath.Join(from, launch.LedgerDir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	} else if len(entries) == 0 {
		return hint.Add(fmt.Errorf("the node is to recover a service, but %s has no ledger files", filepath.Join(from, launch.LedgerDir)), "copy them there, or name their parent directory with --files")
	}
	for _, name := range []string{launch.LedgerDir, launch.SnapshotsDir, launch.PreviouslySealedDir} {
		if err := wholefile.CopyDir(ctx, filepath.Join(to, name), filepath.Join(from, name)); err != nil {
			return err
		}
	}
	return nil
}

// diskFormat is the value of --format.
type diskFormat pack.DiskFormat

// String implements pflag.Value.
func (f *diskFormat) String() string { return string(*f) }

// Type implements pflag.Value.
func (f *diskFormat) Type() string { return "raw|azure|google" }

// Set implements pflag.Value.
func (f *diskFormat) Set(s string) error {
	switch pack.DiskFormat(s) {
	case pack.Raw, pack.Azure, pack.Google:
		*f = diskFormat(s)
		return nil
	}
	return errors.New("want raw, azure or google")
}
