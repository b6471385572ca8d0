package imagecmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/image/pack"
)

// New makes synod image.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("image", "Build and measure the image of a confidential virtual machine",
		newBuild(env), newMeasure(env),
		command.NewGroup("disk", "Make the disks of a virtual machine", newBootDisk(env), newDataDisk(env)))
}

func newBuild(env *command.Env) *cobra.Command {
	var o pack.Options
	c := &cobra.Command{
		Use:   "build --parts DIR --out DIR",
		Short: "Pack a node binary as a measured image",
		Long: `Packs a node and the init as an initrd, a unified kernel image and a boot disk.
The same inputs and the same synod give the same bytes.

The parts are kernel, firmware and EFI stub. The image of a release has them, and
make image-parts builds them from source. The node can be a Go application.

On SEV-SNP, the firmware must start nothing but the hashed kernel. A stock AmdSev
build of OVMF also starts programs of the host, with the image's measurement.
For --own-parts, pass it through tools/image/trim-firmware first.`,
		Example: "  synod image build --parts release-image --node my-node --out my-image",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	c.Flags().StringVar(&o.Parts, "parts", "", "`directory` with vmlinuz, firmware.fd and stub.efi")
	c.Flags().StringVar(&o.Out, "out", "", "new `directory` for the image")
	c.Flags().StringVar(&o.Node, "node", "", "static binary for linux/amd64, as a `file` (default: synod-node beside synod)")
	c.Flags().StringVar(&o.Init, "init", "", "the first process, as a `file` (default: synod-init among the parts, or else beside synod)")
	c.Flags().BoolVar(&o.OwnParts, "own-parts", false, "accept other parts than those that this version pins")
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		if err := required(c, "parts", "out"); err != nil {
			return err
		}
		if o.Node == "" {
			if o.Node, err = besideSynod("synod-node", "--node"); err != nil {
				return err
			}
		}
		if _, missing := os.Stat(filepath.Join(o.Parts, pack.InitFile)); o.Init == "" && missing != nil {
			if o.Init, err = besideSynod(pack.InitFile, "--init"); err != nil {
				return err
			}
		}
		image, err := pack.Build(o)
		if err != nil {
			return err
		}
		return p.Line(image, "%s is the image of the node %s\nIts measurements: synod image measure %s", o.Out, image.NodeSHA256, hint.Quote(o.Out))
	}
	return c
}

func required(c *cobra.Command, flags ...string) error {
	for _, name := range flags {
		if c.Flag(name).Value.String() == "" {
			return command.Usagef(c, "--%s is missing", name)
		}
	}
	return nil
}

func besideSynod(name, flag string) (string, error) {
	path, err := os.Executable()
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err == nil {
		path = filepath.Join(filepath.Dir(path), name)
		_, err = os.Stat(path)
	}
	if err != nil {
		return "", hint.Add(fmt.Errorf("no %s beside synod: %w", name, err), "name the binary with "+flag)
	}
	return path, nil
}

// load is pack.Load with the exit code of a failed verification.
func load(dir string) (*pack.Contents, error) {
	image, err := pack.Load(dir)
	if errors.Is(err, pack.ErrMismatch) {
		err = hint.Add(command.Unverified(err), "download or build it again")
	}
	return image, err
}
