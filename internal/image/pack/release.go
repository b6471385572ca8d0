package pack

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"regexp"
	"runtime/debug"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
)

var versionText = regexp.MustCompile(`synod-\d+\.\d+\.\d`)

// checkNodeRelease refuses a node's binary that is too old. That binary may be for another machine, so it cannot be
// asked, but it contains its version as text. An application may mention older versions too.
func checkNodeRelease(path string, binary []byte) error {
	var refusal error
	for _, version := range versionText.FindAll(binary, -1) {
		refusal = oldest.Check("the node "+path, string(version))
		if refusal == nil {
			return nil
		}
	}
	return hint.Add(refusal, "pass the node's binary of this release, or build your Go application again with it")
}

// checkInitRelease refuses Synod's init if it has no client for time servers, because it would not boot with the
// launch document. Such an init comes with the parts of release 0.3.0. No init contains its version.
func checkInitRelease(binary []byte) error {
	init, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return nil //nolint:nilerr // no Go program, and so not Synod's init
	}
	readsTime := slices.ContainsFunc(init.Deps, func(m *debug.Module) bool { return m.Path == "github.com/beevik/nts" })
	if readsTime || init.Path != "synod/cmd/"+InitFile {
		return nil
	}
	return hint.Add(errors.New("the init is too old for the launch document of this release"), "use the image of this release as --parts")
}
