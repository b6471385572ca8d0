package wholefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"
)

// TestOnlyOwnerIsInAccessListOfPrivateFile wants only the present user in the access list of a private file, also after the
// file has replaced one that others could read.
func TestOnlyOwnerIsInAccessListOfPrivateFile(t *testing.T) {
	me, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(name, []byte("old"), 0o666); err != nil {
		t.Fatal(err)
	}
	if err := Write(name, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	found, err := windows.GetNamedSecurityInfo(name, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range strings.Split(found.String(), "(")[1:] {
		who := strings.TrimSuffix(entry[strings.LastIndex(entry, ";")+1:], ")")
		if who != me.User.Sid.String() && who != "SY" { // Wine always adds the system
			t.Errorf("access list %s; want no other user than %s", found, me.User.Sid)
		}
	}
	if got, err := Read(name); err != nil || string(got) != "new" {
		t.Errorf("read %q, %v", got, err)
	}
}
