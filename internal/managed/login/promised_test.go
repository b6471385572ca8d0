package login

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
)

// TestPromisedSignInIsFound reads the sign-in that synod login of each release has saved.
func TestPromisedSignInIsFound(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.6.0") {
		t.Run(version, func(t *testing.T) {
			home := "../../cli/testdata/release-" + version + "/login"
			files := testkit.Must(filepath.Glob(home + "/synod-logins/*.json"))
			if len(files) != 1 {
				t.Fatalf("got %q, want one sign-in", files)
			}
			stored := testkit.Must(os.ReadFile(files[0]))
			var named struct {
				Server string `json:"server"`
			}
			testkit.NoError(t, json.Unmarshal(stored, &named))

			s := testkit.Must(Open(state.In(home)).Read(named.Server))
			promises.Whole(t, "the sign-in", stored, s)
			if s.Name != "ann@company.example" || s.RefreshToken == "" || s.Authority == "" {
				t.Errorf("got the sign-in of %q, want that of ann@company.example with a refresh token and the server's CA", s.Name)
			}
		})
	}
}
