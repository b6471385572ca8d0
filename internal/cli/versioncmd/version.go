package versioncmd

import (
	"cmp"
	"errors"
	"path/filepath"
	"runtime"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/verify/release"
	"synod/serve"
)

// New makes the command synod version.
func New(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "version",
		Short: "Print the version, or verify a downloaded release",
		Long: `With --check-release, verifies a downloaded file of a release: that SHA256SUMS
contains its SHA-256, and that SHA256SUMS is signed by the key of --key. Works
offline. Exit code 3: verification failed.

Get the public key from the makers of the release, but not from the place of the
download: an attacker who replaces the archive there also replaces the key.`,
		Example: `  synod version -o json
  synod version --check-release synod-0.7.0-linux-amd64.tar.gz --key cosign.pub`,
		Args: command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	var f release.Files
	c.Flags().StringVar(&f.File, "check-release", "", "verify this file of a release")
	c.Flags().StringVar(&f.Key, "key", "", "public key of the release's makers, PEM; required with --check-release")
	c.Flags().StringVar(&f.Sums, "sums", "", "the release's sums (default SHA256SUMS beside the file)")
	c.Flags().StringVar(&f.Signature, "signature", "", "signature of the sums (default the name of the sums with .sig)")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if cmd.Flags().Changed("check-release") {
			return checkRelease(cmd, p, f)
		}
		for _, name := range []string{"key", "sums", "signature"} {
			if cmd.Flags().Changed(name) {
				return command.Usagef(cmd, "--%s needs --check-release", name)
			}
		}
		platform, commit, text := runtime.GOOS+"/"+runtime.GOARCH, serve.Commit(), ""
		if commit != "" {
			text = "commit " + commit + ", "
		}
		return p.Line(map[string]string{"version": serve.Version, "commit": commit, "go": runtime.Version(), "platform": platform},
			"%s (%s%s, %s)", serve.Version, text, runtime.Version(), platform)
	}
	return c
}

func checkRelease(cmd *cobra.Command, p *command.Printer, f release.Files) error {
	if f.File == "" || f.Key == "" {
		return command.Usagef(cmd, "--check-release needs a file, and --key with the public key of the release's makers")
	}
	f.Sums = cmp.Or(f.Sums, filepath.Join(filepath.Dir(f.File), "SHA256SUMS"))
	f.Signature = cmp.Or(f.Signature, f.Sums+".sig")
	r, err := release.Check(f)
	if errors.As(err, new(*release.Error)) {
		return command.Unverified(err)
	}
	if err != nil {
		return err
	}
	return p.Line(r, `%s: verified
  its SHA-256 is in %s: %s
  %s is the signature of these sums by %s
  SHA-256 of the key: %s`, r.File, r.Sums, r.SHA256, r.Signature, f.Key, r.KeySHA256)
}
