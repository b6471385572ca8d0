package linuxpkg

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"synod/tools/release/stage"
)

// NoMaintainer is for packages whose publisher has named no maintainer. Debian's policy wants an
// address, and no mail can reach this one (RFC 2606).
const NoMaintainer = "Synod maintainers <no-address@synod.invalid>"

var nameAndAddress = regexp.MustCompile(`^[^<>\s][^<>\r\n]* <[^<>@\s]+@[^<>@\s]+>$`)

// CheckMaintainer returns an error unless the text has the form that Debian's policy wants.
func CheckMaintainer(maintainer string) error {
	if !nameAndAddress.MatchString(maintainer) {
		return fmt.Errorf("the maintainer is %q: want a name and an address, as in \"Packaging team <packages@example.com>\"", maintainer)
	}
	return nil
}

// writeChangelog writes the compressed changelog that Debian's policy wants. Its one entry points to the release notes.
func writeChangelog(name string, s stage.Stage, maintainer string) error {
	const entry = "synod (%s) unstable; urgency=medium\n\n  * The release notes are in /usr/share/doc/synod/CHANGELOG.md.\n\n -- %s  %s\n"
	version := strings.Replace(s.Version, "-", "~", 1) // as in the package's name
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, entry, version, maintainer, s.Time.Format(time.RFC1123Z))
	err = errors.Join(err, w.Close())
	if err != nil {
		return err
	}
	return os.WriteFile(name, packed.Bytes(), 0o600)
}
