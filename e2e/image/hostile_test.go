//go:build e2e

package image

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/image/launch"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestHostileInputStopsTheMachineWithItsReason(t *testing.T) {
	tier.Search(t, "make image-test")
	for name, c := range map[string]struct {
		edits        []string // commands of debugfs
		values, line string   // more values, more of the command line
		moreDisks    int
		want         string
	}{
		"link to proc":      {edits: []string{"rm member.pem", "symlink member.pem /proc/self/environ"}, want: `"member.pem": it is a symbolic link`},
		"link to dev":       {edits: []string{"symlink ledger /dev"}, want: `"ledger": it is not a directory`},
		"link to binary":    {edits: []string{"mkdir kept", "symlink kept/ledger_1 /synod-node"}, want: `"kept/ledger_1": it is a symbolic link`},
		"device file":       {edits: []string{"rm launch.json", "mknod launch.json c 1 5"}, want: `"launch.json": it is a device file`},
		"FIFO":              {edits: []string{"rm values.json", "mknod values.json p"}, want: `"values.json": it is a FIFO`},
		"hard link":         {edits: []string{"mkdir sealed", "ln member.pem sealed/a", "set_inode_field member.pem links_count 2"}, want: "it is a hard link"},
		"huge file":         {edits: []string{"set_inode_field constitution.js size 0x10000000000"}, want: `"constitution.js": it is too large`},
		"directory loop":    {edits: []string{"mkdir kept", "ln kept kept/again"}, want: `"kept/again": the file system is damaged`},
		"panic on errors":   {edits: []string{"ssv errors 3", "mkdir sealed", "clri sealed"}, want: `"sealed": the file system is damaged`},
		"damaged directory": {edits: []string{"mkdir snapshots", "zap_block -f snapshots -p 85 0"}, want: `"snapshots": the file system is damaged`},
		"damaged root":      {edits: []string{"clri <2>"}, want: "the data disk is damaged"},
		"mount options":     {edits: []string{"ssv mount_opts errors=panic"}, want: "mount options of its own"},
		"no disk":           {moreDisks: -1, want: "no data disk"},
		"two disks":         {moreDisks: 1, want: "two disks have the label"},
		"unknown key":       {values: `, "attestation": {"allow_virtual_nodes": true}`, want: `"attestation.allow_virtual_nodes" is not one of a node's values`},
		"environment":       {values: `, "env": {"GODEBUG": "http2debug=2"}`, want: `"env" is not one of a node's values`},
		"command line":      {line: " CCF_PLATFORM_OVERRIDE=Virtual", want: "command line is not the image's"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := startFiles(t)
			testkit.NoError(t, os.WriteFile(filepath.Join(dir, launch.ValuesFile), startValues(c.values), 0o600))
			var disks []string
			for range 1 + c.moreDisks {
				disks = append(disks, dataDisk(t, dir, c.edits...))
			}
			g := bootGuest(t, directBoot(launch.CommandLine+c.line), disks...)
			s := g.end(t)
			if !strings.Contains(s.Error, c.want) {
				t.Fatalf("the machine ended with %+v, want the error %q", s, c.want)
			}
			before, fatal, _ := strings.Cut(g.console(t), "[fatal]")
			if !strings.Contains(fatal, s.Error) || strings.Contains(before, "CCF version") {
				t.Error("the console lacks the fatal line, or the node has started")
			}
		})
	}
}

// The init accepts these disks. The node has made its keys when it finds the old ledger.
func TestNodeThatCannotRunStopsTheMachineWithItsReason(t *testing.T) {
	tier.Search(t, "make image-test")
	for name, c := range map[string]struct {
		document []byte
		edits    []string
		want     string
	}{
		"no TEE":     {documentWithoutTime(), nil, "attestation.require_hardware is true"},
		"old ledger": {virtualDocument(), []string{"mkdir ledger", "write /dev/null ledger/ledger_1"}, "ledger directory should not exist or be empty"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := startFiles(t)
			testkit.NoError(t, os.WriteFile(filepath.Join(dir, launch.DocumentFile), c.document, 0o600))
			const quick = "export function validate() {} export function resolve() {} export function apply() {}"
			testkit.NoError(t, os.WriteFile(filepath.Join(dir, "constitution.js"), []byte(quick), 0o600))
			disk := dataDisk(t, dir, c.edits...)
			g := bootGuest(t, directBoot(launch.CommandLine), disk)
			if s := g.end(t); s.Exit == nil || *s.Exit == 0 {
				t.Fatalf("the machine ended with %+v, want the node's failure", s)
			}
			if _, fatal, _ := strings.Cut(g.console(t), "[fatal]"); !strings.Contains(fatal, c.want) {
				t.Errorf("the console lacks a fatal line with %q", c.want)
			}
			content, err := os.ReadFile(disk) //nolint:gosec // the test's own file
			testkit.NoError(t, err)
			if bytes.Contains(content, []byte("PRIVATE KEY-----")) {
				t.Error("the disk has a private key")
			}
		})
	}
}
