package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/sha256hex"
	"synod/internal/managed/provision/release"
	"synod/operator/api/v1alpha1"
)

// Releases reads releases from resources. provision.Options.Releases takes it.
type Releases struct {
	Client client.Reader // reads from a cache
	Log    *slog.Logger
}

// Get returns a release by its name, or the release of new networks if the name is empty.
func (r Releases) Get(name string) (release.Release, bool) {
	ctx := context.Background() // the cache responds at once
	found, err := findRelease(ctx, r.Client, name)
	if err != nil {
		r.Log.ErrorContext(ctx, "failed to read releases", "err", err.Error())
	}
	if found == nil {
		return release.Release{}, false
	}
	result := release.Release{Name: found.Name, Image: found.Spec.Image, HostData: found.Spec.HostData, Version: versionOf(found)}
	err = readCode(found.Spec.Allow, &result.Allow)
	if l := found.Spec.Ledger; l != nil && err == nil {
		result.Ledger = &release.Release{Image: l.Image, HostData: l.HostData}
		err = readCode(l.Allow, &result.Ledger.Allow)
	}
	if err != nil {
		r.Log.ErrorContext(ctx, "release has no valid code in spec.allow or spec.ledger.allow", "release", found.Name, "err", err.Error())
		return release.Release{}, false
	}
	return result, true
}

// ofChart matches the name and the image of a release that the chart has registered.
var ofChart = regexp.MustCompile(`^(\d+\.\d+\.\d+) (.*/)?synod-node[:@]`)

// versionOf returns the version of a release, or "". The chart names its release after the version. With another
// image, such a name may be the version of the user's own application.
func versionOf(r *v1alpha1.Release) string {
	found := ofChart.FindStringSubmatch(r.Name + " " + r.Spec.Image)
	if found == nil {
		return ""
	}
	return "synod-" + found[1]
}

func readCode(allow *runtime.RawExtension, into *release.Code) error {
	if allow == nil {
		return nil
	}
	err := json.Unmarshal(allow.Raw, into)
	if err != nil {
		return err
	}
	return checkHostData(*into)
}

// checkHostData refuses code that allows taskInitdata.
func checkHostData(allow release.Code) error {
	digest := sha256hex.Sum([]byte(taskInitdata))
	if slices.ContainsFunc(allow[release.SNPHostData], func(value string) bool { return strings.EqualFold(value, digest) }) {
		return fmt.Errorf("the host data %s is that of the operator's helper pods, with which any program could pass as a node: use the SHA-256 of the release's initdata", digest)
	}
	return nil
}

// findRelease returns the resource of the release that Get means, nil if there is none.
func findRelease(ctx context.Context, c client.Reader, name string) (found *v1alpha1.Release, err error) {
	var all v1alpha1.ReleaseList
	if err := c.List(ctx, &all); err != nil {
		return nil, err
	}
	for i := range all.Items {
		one := &all.Items[i]
		if one.Name == name || name == "" && one.Spec.Current && (found == nil || found.CreationTimestamp.Before(&one.CreationTimestamp)) {
			found = one
		}
	}
	return found, nil
}
