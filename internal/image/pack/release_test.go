package pack

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"synod/internal/base/oldest"
	"synod/internal/image/pack/packtest"
	"synod/internal/lab/testkit"
)

func TestBuildRefusesANodeThatIsTooOld(t *testing.T) {
	o := standIns(t)
	testkit.NoError(t, os.WriteFile(o.Node, packtest.Program(elf.EM_X86_64, elf.PT_LOAD, "synod-0.5.0"), 0o600))
	_, err := Build(o)
	files := testkit.Must(os.ReadDir(o.Out))
	if !errors.As(err, new(*oldest.Error)) || len(files) > 0 {
		t.Errorf("got %v and the files %v, want a refusal and no file", err, files)
	}
	mentionsOld := "synod-0.5.0 synod-" + oldest.Release + " synod-0.4.0"
	testkit.NoError(t, os.WriteFile(o.Node, packtest.Program(elf.EM_X86_64, elf.PT_LOAD, mentionsOld), 0o600))
	_, err = Build(o)
	testkit.NoError(t, err)
}

func TestBuildRefusesAnInitWithoutTimeServers(t *testing.T) {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("make build makes the init for this machine, and the image is for linux/amd64")
	}
	init := testkit.Must(os.ReadFile(testkit.Repo("bin", InitFile)))
	testkit.NoError(t, checkInitRelease(init))
	o := standIns(t)
	old := bytes.ReplaceAll(init, []byte("beevik/nts\t"), []byte("beevik/xyz\t")) // in the list of its modules
	testkit.NoError(t, os.WriteFile(filepath.Join(o.Parts, InitFile), old, 0o600))
	_, err := Build(o)
	if !strings.Contains(fmt.Sprint(err), "the init is too old") {
		t.Errorf("got %v, want a refusal", err)
	}
}
