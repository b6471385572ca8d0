package appcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/hint"
)

// enterSources makes the working directory one with clones and other directories, and returns its path.
func enterSources(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	t.Chdir(home)
	const synod = "module synod\n"
	for name, text := range map[string]string{
		"synod/go.mod":        synod,
		"synod/.git/HEAD":     "",
		"synod/docs/index.md": "",
		"my synod/go.mod":     synod,
		"a@b#c?100%/go.mod":   synod,
		"a%20b/go.mod":        synod,
		"synod.d@v1/go.mod":   synod,
		"other/go.mod":        "module synod/operator\n",
		"bare.git/HEAD":       "",
		"bare.git/objects/a":  "",
	} {
		err := os.MkdirAll(filepath.Dir(name), 0o700)
		if err != nil {
			t.Fatal(err)
		}
		err = os.WriteFile(name, []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	return home
}

func TestSourceNamesACloneOrAnAddress(t *testing.T) {
	home := strings.NewReplacer("HOME", enterSources(t))
	for source, want := range map[string]string{
		"":                               "",
		"synod":                          "HOME/synod",
		"HOME/synod/.git":                "HOME/synod",
		"my synod":                       "HOME/my synod",
		"synod.d@v1":                     "HOME/synod.d@v1",
		"file://HOME/synod":              "HOME/synod",
		"FILE://HOME/synod/":             "HOME/synod",
		"file://HOME/synod/.git/":        "HOME/synod",
		"file://localhostHOME/synod":     "HOME/synod",
		"git+file://HOME/synod":          "HOME/synod",
		"file:HOME/synod":                "HOME/synod",
		"file:synod":                     "HOME/synod",
		"file://HOME/my%20synod":         "HOME/my synod",
		"file://HOME/my synod":           "HOME/my synod",
		"file://HOME/a@b#c?100%":         "HOME/a@b#c?100%",
		"file://HOME/a%40b%23c%3F100%25": "HOME/a@b#c?100%",
		"file://HOME/a%20b":              "HOME/a%20b",
		"example.com/synod.git@v0.5.0":   "example.com/synod.git v0.5.0",
		"https://example.com/s@v0.5.0":   "example.com/s v0.5.0",
	} {
		got, err := sourceOf(home.Replace(source))
		if err != nil {
			t.Errorf("%s: got %v, want no error", source, err)
			continue
		}
		if got != home.Replace(want) {
			t.Errorf("%s: got %q, want %q", source, got, home.Replace(want))
		}
	}
}

func TestRefusedSourceGetsItsReasonAndARemedy(t *testing.T) {
	home := strings.NewReplacer("HOME", enterSources(t))
	for _, c := range []struct{ source, reason, remedy string }{
		{"file://", "names no directory", cloneHint},
		{"file://home/me/synod", "the host home", "three slashes"},
		{"file://HOME/no%20clone", "HOME/no clone does not exist", cloneHint},
		{"file://HOME/nowhere@v0.5.0", "does not exist", cloneHint},
		{"./nowhere", "HOME/nowhere does not exist", cloneHint},
		{"file://HOME/other", "another module", cloneHint},
		{"other", "another module", cloneHint},
		{"file://HOME/synod/docs", "not a clone", cloneHint},
		{"file://HOME/synod/go.mod", "not a clone", cloneHint},
		{"file://HOME/bare.git", "bare repository", "git clone HOME/bare.git synod"},
		{"file://HOME/bare.git#main", "ends in #main", "git clone HOME/bare.git synod"},
		{"file://HOME/synod@v0.5.0", "ends in @v0.5.0", "leave out @v0.5.0"},
		{"file://HOME/synod/.git#fix/a", "ends in #fix/a", "leave out #fix/a"},
		{"git+file://HOME/synod@main#egg=synod", "ends in @main#egg=synod", "leave out @main#egg=synod"},
		{"synod@v0.5.0", "ends in @v0.5.0", "leave out @v0.5.0"},
		{"example.com/synod.git", "nor an address with a version", "an address is written as"},
	} {
		source := home.Replace(c.source)
		got, err := sourceOf(source)
		if err == nil {
			t.Errorf("%s: got %q, want an error", source, got)
			continue
		}
		for _, want := range []string{source, home.Replace(c.reason)} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got the error %q, want %q in it", source, err, want)
			}
		}
		want := home.Replace(c.remedy)
		if !strings.Contains(hint.Of(err), want) {
			t.Errorf("%s: got the hint %q, want %q in it", source, hint.Of(err), want)
		}
	}
}
