package linuxpkg

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/tools/release/stage"
)

// newStage makes a small stage. The files get the time of the disk, which no package may
// contain.
func newStage(t *testing.T) stage.Stage {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{
		"bin/synod", "bin/synod-node", "share/constitutions/default/apply.js", "share/man/man1/synod.1.gz",
		"share/completions/bash/synod", "share/completions/zsh/_synod", "share/completions/fish/synod.fish",
		"share/completions/powershell/synod.ps1", "share/doc/LICENSE", "README.md", "docs/reference/formats/ledger.md",
	} {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil { //nolint:gosec // the test's own directory
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.Repeat(name, 100_000)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return stage.Stage{
		Dir: dir, OS: "linux", Arch: "arm64", Version: "0.2.0-rc.1", Commit: strings.Repeat("0", 40),
		Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
	}
}

// The same files make the same bytes: at another time, elsewhere, and with another number
// of CPUs.
func TestPackagesAreReproducible(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	made, err := Build(newStage(t), NoMaintainer, first)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"synod_0.2.0~rc.1_arm64.deb", "synod-0.2.0~rc.1-1.aarch64.rpm"}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(runtime.NumCPU() + 1))
	var again []string
	synctest.Test(t, func(t *testing.T) { // where it is the year 2000
		if again, err = Build(newStage(t), NoMaintainer, second); err != nil {
			t.Fatal(err)
		}
	})
	for i, name := range want {
		if made[i] != filepath.Join(first, name) {
			t.Errorf("made %s, want %s", made[i], name)
		}
		a, errA := os.ReadFile(made[i])
		b, errB := os.ReadFile(again[i])
		if errA != nil || errB != nil || !bytes.Equal(a, b) {
			t.Errorf("%s differs between two builds (%v, %v)", name, errA, errB)
		}
	}
}

func TestPackagesAreOnlyForLinux(t *testing.T) {
	s := newStage(t)
	s.OS = "darwin"
	if made, err := Build(s, NoMaintainer, t.TempDir()); err == nil {
		t.Errorf("made %v for darwin", made)
	}
}

func TestDebAndRPMInstallTheSameFiles(t *testing.T) {
	for _, c := range []struct{ name, deb, rpm string }{
		{"bin/synod-node", "/usr/bin/synod-node", "/usr/bin/synod-node"},
		{"share/constitutions/default/apply.js", "/usr/share/synod/constitutions/default/apply.js", "/usr/share/synod/constitutions/default/apply.js"},
		{"share/man/man1/synod.1.gz", "/usr/share/man/man1/synod.1.gz", "/usr/share/man/man1/synod.1.gz"},
		{"share/completions/zsh/_synod", "/usr/share/zsh/vendor-completions/_synod", "/usr/share/zsh/site-functions/_synod"},
		{"share/completions/powershell/synod.ps1", "", ""},
		{"share/systemd/" + KeeperUnit, "", ""},
		{"README.md", "/usr/share/doc/synod/README.md", "/usr/share/doc/synod/README.md"},
		{"examples/kit/README.md", "/usr/share/doc/synod/examples/kit/README.md", "/usr/share/doc/synod/examples/kit/README.md"},
		{"docs/start/install.md", "/usr/share/doc/synod/docs/start/install.md", "/usr/share/doc/synod/docs/start/install.md"},
		{"share/doc/LICENSE", "", "/usr/share/licenses/synod/LICENSE"},
	} {
		if deb, rpm := installed(c.name, "deb"), installed(c.name, "rpm"); deb != c.deb || rpm != c.rpm {
			t.Errorf("%s is installed as %s (deb) and %s (rpm), want %s and %s", c.name, deb, rpm, c.deb, c.rpm)
		}
	}
}

// needrestart evaluates the file as Perl, and skips a unit that matches a key with the value 0.
func TestNeedrestartSparesNodesAndSeats(t *testing.T) {
	perl, err := exec.LookPath("perl")
	if err != nil {
		t.Skip(err)
	}
	const spared = `do "./files/needrestart.conf" // die $@;
		for $unit (@ARGV) { print "$unit " if grep { $unit =~ /$_/ && !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}} }`
	units := []string{"synod-server.service", "synod-node@bank0.service", "synod-keeper@bank.service", "synod-seat@bank.service"}
	out, err := exec.CommandContext(t.Context(), perl, append([]string{"-e", spared}, units...)...).CombinedOutput() //nolint:gosec // the test's own program
	const want = "synod-node@bank0.service synod-seat@bank.service "
	if err != nil || string(out) != want {
		t.Errorf("got %q, %v, want %q", out, err, want)
	}
}

// systemd only warns of a line that it does not understand, and runs the unit without it.
func TestSystemdUnderstandsEachLine(t *testing.T) {
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	write := func(name, from string) string {
		text, err := Unit(from)
		if err != nil {
			t.Fatal(err)
		}
		// The binaries are not installed.
		text = regexp.MustCompile(`/usr/bin/synod\S*`).ReplaceAll(text, []byte("/bin/true"))
		path := filepath.Join(dir, name)
		err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, text, 0o600))
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	units, err := fs.Glob(own, "files/*.service")
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"verify", "--man=no"}
	for _, unit := range units {
		args = append(args, write(filepath.Base(unit), filepath.Base(unit)))
	}
	write("synod-node@.service.d/tdx.conf", "tdx.conf")
	write(SeatUnit+".d/tdx.conf", "tdx.conf")
	out, err := exec.CommandContext(t.Context(), analyze, args...).CombinedOutput() //nolint:gosec // the test's own files
	if err != nil || bytes.Contains(out, []byte("synod")) {
		t.Errorf("got %v: %s", err, out)
	}
}

func TestUnitsLoadTheDriverOfTheGuestDevice(t *testing.T) {
	for _, unit := range []string{"synod-server.service", "synod-node@.service", SeatUnit} {
		text, err := Unit(unit)
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"Wants", "After"} {
			if !regexp.MustCompile(`(?m)^` + key + `=.*modprobe@sev_guest\.service`).Match(text) {
				t.Errorf("%s lacks %s=modprobe@sev_guest.service, so its DeviceAllow can miss /dev/sev-guest", unit, key)
			}
		}
	}
}

func TestMaintainerHasANameAndAnAddress(t *testing.T) {
	for maintainer, valid := range map[string]bool{
		NoMaintainer: true, "Ops' team <ops@example.com>": true,
		"": false, "Team": false, "ops@example.com": false, "<ops@example.com>": false, "Team <ops>": false,
		"Team\nEssential: yes <ops@example.com>": false,
	} {
		err := CheckMaintainer(maintainer)
		if (err == nil) != valid {
			t.Errorf("%q: got %v", maintainer, err)
		}
	}
}
