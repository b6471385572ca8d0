package release

import (
	"cmp"
	"context"
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/managed/model"
)

// askTimeout bounds the wait for a binary's version.
const askTimeout = 30 * time.Second

var reportedVersion = regexp.MustCompile(`synod-\d+\.\d+\.\d+`)

// askVersion returns the version that the binary of r reports. It returns "" for a measured image, and for a binary
// that is missing or reports none. The nodes of such a release tell their version when they run.
//
// A server's own program is not asked: its release has the version in its name, and a program that only embeds
// the server, such as a test, would start itself without end.
func (r Release) askVersion(ctx context.Context) string {
	if r.Machine != nil || slices.Equal(r.Args, ownArgs) {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, r.Path, slices.Concat(r.Args, []string{"--version"})...) //nolint:gosec // the administrator's own binary
	cmd.WaitDelay = time.Second                                                              // the child of a script could keep the output open
	out, err := cmd.Output()
	if err != nil {
		return ""
	}
	return string(reportedVersion.Find(out))
}

// AskVersions finds out the versions of the releases that were stored without one.
func (r *Store) AskVersions(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, one := range r.all {
		if one.Version == "" {
			one.Version = one.askVersion(ctx)
			r.all[name] = one
		}
	}
}

// CheckVersion returns an error if the nodes of r are too old to be started. Without a version, the name decides:
// a server names its own release after its version.
func (r Release) CheckVersion() error {
	err := oldest.Check("release "+r.Name, cmp.Or(r.Version, r.Name))
	if err != nil {
		// The advice of package oldest is for a service that runs, so the error must not wrap this one.
		return hint.Add(errors.New(err.Error()), "choose a newer release")
	}
	return nil
}

// IsTooOld reports whether a release is known to be too old to be started, by its version or by what the nodes of a
// network have reported.
func IsTooOld(s Source, name string, n model.Network) bool {
	r, ok := Find(s, name, n.Desired.Kind)
	if !ok {
		r = Release{Name: name}
	}
	return r.CheckVersion() != nil || slices.Contains(n.Status.OldReleases, r.Name)
}

// HasAdvisory reports whether a network's release has a known vulnerability. Without a version, the name decides.
func HasAdvisory(s Source, n model.Network) bool {
	r, _ := Find(s, n.Status.Release, n.Desired.Kind)
	return oldest.HasAdvisory(cmp.Or(r.Version, n.Status.Release))
}
