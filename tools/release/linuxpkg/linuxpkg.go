// Package linuxpkg makes the packages of a release for Linux distributions: .deb and
// .rpm. The same stage makes the same bytes.
//
// Both packages have the same files, units and scripts, which are in the directory files.
package linuxpkg

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb" // registers the format
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm" // registers the format

	"synod/tools/release/stage"
)

// own has the files that packages add to a stage: units, configuration and scripts.
//
//go:embed files
var own embed.FS

// The names of the systemd units that archives for Linux have too.
const (
	KeeperUnit = "synod-keeper@.service"
	SeatUnit   = "synod-seat@.service"
)

// Unit returns the text of a systemd unit.
func Unit(name string) ([]byte, error) { return own.ReadFile("files/" + name) }

// user runs the server and the nodes. It is also the name of its group.
const user = "synod"

// seatUser runs the seats. It is also the name of its group.
const seatUser = "synod-seat"

// Build writes the packages of a stage into the directory out, and returns their paths.
// maintainer must pass CheckMaintainer.
func Build(s stage.Stage, maintainer, out string) ([]string, error) {
	if s.OS != "linux" {
		return nil, fmt.Errorf("packages for %s: only Linux has .deb and .rpm", s.OS)
	}
	// The packager reads files and scripts from the disk.
	dir, err := os.MkdirTemp("", "linuxpkg")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(dir, own); err != nil {
		return nil, err
	}
	err = writeChangelog(filepath.Join(dir, "files", "changelog.gz"), s, maintainer)
	if err != nil {
		return nil, err
	}
	var made []string
	for _, format := range []string{"deb", "rpm"} {
		name, err := build(s, maintainer, format, filepath.Join(dir, "files"), out)
		if err != nil {
			return nil, fmt.Errorf("%s for %s: %w", format, s.Arch, err)
		}
		made = append(made, name)
	}
	return made, nil
}

func build(s stage.Stage, maintainer, format, own, out string) (name string, err error) {
	packager, err := nfpm.Get(format)
	if err != nil {
		return "", err
	}
	contents, err := list(s, format, own)
	if err != nil {
		return "", err
	}
	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "synod", Arch: s.Arch, Platform: s.OS, Version: s.Version, MTime: s.Time,
		Maintainer: maintainer, Vendor: "Synod", License: "Apache-2.0", Section: "net", Priority: "optional",
		Description: `governed, replicated service for several parties
Synod runs one service for several parties who do not fully trust each other.
It speaks the formats and protocols of CCF, the Confidential Consortium
Framework. This package has the command synod, which is also a managed service
with a portal; synod-node, which runs one node; and synod-ledger, which runs
one node of a ledger that needs no application.`,
		DisableGlobbing: true,
		Overridables: nfpm.Overridables{
			Contents:   contents,
			Recommends: []string{"ca-certificates"}, // for S3 stores, token issuers and log receivers
			Scripts: nfpm.Scripts{
				PreInstall: filepath.Join(own, "preinstall.sh"), PostInstall: filepath.Join(own, "postinstall.sh"),
				PreRemove: filepath.Join(own, "preremove.sh"), PostRemove: filepath.Join(own, "postremove.sh"),
			},
			// dpkg reads zstd only since Debian 12, and lintian refuses it.
			Deb: nfpm.Deb{Compression: "gzip", Predepends: []string{"passwd"}},
			RPM: nfpm.RPM{Compression: "zstd", BuildHost: "synod", Summary: "Governed, replicated service for several parties"},
		},
	})
	if format == "rpm" {
		info.Depends = []string{"/usr/sbin/useradd"} // its package has another name in each distribution
	}
	name = filepath.Join(out, packager.ConventionalFileName(info))
	f, err := os.Create(name) //nolint:gosec // a file of the build
	if err != nil {
		return "", err
	}
	return name, errors.Join(packager.Package(info, f), f.Close())
}

// list names the files of a package.
func list(s stage.Stage, format, own string) (files.Contents, error) {
	all := files.Contents{}
	add := func(kind, from, to, group string, mode fs.FileMode) {
		info := &files.ContentFileInfo{Owner: "root", Group: group, Mode: mode, MTime: s.Time}
		all = append(all, &files.Content{Type: kind, Source: from, Destination: to, FileInfo: info})
	}
	staged, err := s.Files()
	if err != nil {
		return nil, err
	}
	for _, f := range staged {
		if to := installed(f.Name, format); to != "" {
			add(files.TypeFile, f.Path, to, "root", f.Mode)
		}
	}
	for _, unit := range []string{"synod-server.service", "synod-node@.service", KeeperUnit, SeatUnit} {
		add(files.TypeFile, filepath.Join(own, unit), "/usr/lib/systemd/system/"+unit, "root", 0o644)
	}
	add(files.TypeFile, filepath.Join(own, "synod.rules"), "/usr/lib/udev/rules.d/70-synod.rules", "root", 0o644)
	add(files.TypeFile, filepath.Join(own, "synod-sev.rules"), "/usr/lib/udev/rules.d/40-synod-sev.rules", "root", 0o644)
	add(files.TypeFile, filepath.Join(own, "tdx.conf"), "/usr/share/synod/systemd/tdx.conf", "root", 0o644)
	add(files.TypeConfigNoReplace, filepath.Join(own, "needrestart.conf"), "/etc/needrestart/conf.d/synod.conf", "root", 0o644)
	if format == "deb" {
		add(files.TypeFile, filepath.Join(own, "copyright"), "/usr/share/doc/synod/copyright", "root", 0o644)
		add(files.TypeFile, filepath.Join(own, "changelog.gz"), "/usr/share/doc/synod/changelog.gz", "root", 0o644)
		add(files.TypeFile, filepath.Join(own, "lintian-overrides"), "/usr/share/lintian/overrides/synod", "root", 0o644)
	}
	// Configurations can contain credentials of stores and log receivers.
	add(files.TypeDir, "", "/etc/synod", user, 0o750)
	add(files.TypeDir, "", "/etc/synod/nodes", user, 0o750)
	add(files.TypeConfigNoReplace, filepath.Join(own, "server.json"), "/etc/synod/server.json", user, 0o640)
	// The units make directories in it that belong to the user. The scripts write to it as root.
	add(files.TypeDir, "", "/var/lib/synod", user, 0o750)
	add(files.TypeDir, "", "/var/lib/synod-keeper", "root", 0o755)
	// Until a seat's first start, its directory has the mode with which it was copied here.
	add(files.TypeDir, "", "/var/lib/synod-seat", seatUser, 0o750)
	return all, nil
}

// installed returns where a file of a stage belongs, or "" if packages do not have it.
func installed(name, format string) string {
	dir, base := path.Split(name)
	switch {
	case dir == "bin/":
		return "/usr/bin/" + base
	case strings.HasPrefix(name, "share/constitutions/"):
		return "/usr/share/synod/" + strings.TrimPrefix(name, "share/")
	case strings.HasPrefix(name, "share/man/"):
		return "/usr/" + name
	case dir == "share/completions/bash/":
		return "/usr/share/bash-completion/completions/" + base
	case dir == "share/completions/zsh/" && format == "deb":
		return "/usr/share/zsh/vendor-completions/" + base
	case dir == "share/completions/zsh/":
		return "/usr/share/zsh/site-functions/" + base
	case dir == "share/completions/fish/":
		return "/usr/share/fish/vendor_completions.d/" + base
	case name == "share/doc/LICENSE" && format == "deb":
		return "" // the file copyright points to Debian's own copy
	case name == "share/doc/LICENSE":
		return "/usr/share/licenses/synod/LICENSE"
	case strings.HasPrefix(name, "share/doc/"):
		return "/usr/share/doc/synod/" + strings.TrimPrefix(name, "share/doc/")
	case dir == "", strings.HasPrefix(name, "docs/"), strings.HasPrefix(name, "deploy/"), strings.HasPrefix(name, "examples/"):
		return "/usr/share/doc/synod/" + name
	}
	return "" // completions of PowerShell, and the archive's copy of a unit
}
