package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/history"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/qemu"
	"synod/internal/member/upgrades"
)

// UpgradeSteps returns the required steps of the release notes that the server and its networks still need.
// With an error, further ones may be needed. Like Check, it changes nothing.
func (s *Server) UpgradeSteps(ctx context.Context, now time.Time) ([]upgrades.Step, error) {
	_, err := os.Stat(s.path("server.db"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	store, isEarlier, err := model.InspectStore(ctx, s.path("server.db"))
	if err != nil {
		return nil, err
	}
	defer store.Close()
	var steps []upgrades.Step
	if isEarlier {
		steps = s.copySteps()
	}
	networks, err := store.Networks(ctx, model.Filter{})
	for _, n := range networks {
		if isEarlier && mayLoseBackups(n) {
			steps = append(steps, upgrades.ContinuousBackups.Because("Network %s has been recovered, and keeps only %d backups", n.ID.Name, n.Desired.Backup.Keep))
		}
		ofNodes, nodesErr := s.nodeSteps(ctx, n, now)
		if nodesErr != nil {
			err = errors.Join(err, fmt.Errorf("network %s: %w", n.ID.Name, nodesErr))
		}
		steps = append(steps, ofNodes...)
		if n.Condition(model.ConditionOperatorInApplications).Reason == "NotHidden" {
			steps = append(steps, upgrades.Operator.Because("The operator can call the application of %s as a member", n.ID.Name))
		}
	}
	// The server cannot see browsers, so it names this step only while the upgrade is under way.
	isUnderWay := isEarlier || slices.ContainsFunc(steps, func(step upgrades.Step) bool { return step.ID == upgrades.Nodes })
	if isUnderWay && s.Config.TLS.Certificate == "" {
		steps = append(steps, upgrades.BrowserRoot.Because("The server's ca.pem can sign for any name"))
	}
	return steps, err
}

func (s *Server) copySteps() []upgrades.Step {
	var files []string
	for _, name := range []string{"alerts.json", "notifications.json", "votes.json"} {
		_, err := os.Stat(s.path(name))
		if !errors.Is(err, fs.ErrNotExist) {
			files = append(files, name)
		}
	}
	if len(files) == 0 {
		return nil
	}
	return []upgrades.Step{upgrades.CopyFiles.Because("Release 0.2.0 has left %s", strings.Join(files, ", "))}
}

// mayLoseBackups reports whether the schedule will delete continuous backups that a server up to 0.3.0 has kept.
func mayLoseBackups(n model.Network) bool {
	isOf030 := n.Status.ObservedAt.IsZero()
	return isOf030 && n.Desired.Backup.Continuous && n.Desired.Backup.Keep > 0 && len(n.Status.PreviousIdentities) > 0
}

// nodeSteps is for a network with nodes of an earlier release.
func (s *Server) nodeSteps(ctx context.Context, n model.Network, now time.Time) (steps []upgrades.Step, err error) {
	names := []string{n.Status.Release} // a paused network has no nodes
	for _, node := range n.Status.Nodes {
		names = append(names, node.Release)
	}
	slices.Sort(names)
	var earlier []string
	for _, name := range slices.Compact(names) {
		if name == "" {
			continue
		}
		version, versionErr := s.versionOf(ctx, name)
		err = errors.Join(err, versionErr)
		if upgrades.IsEarlier(version) {
			earlier = append(earlier, name)
		}
	}
	if len(earlier) == 0 {
		return nil, err
	}
	used, memoryErr := s.lastMemory(n, now)
	limit := s.stateLimit(n)
	if used > limit {
		steps = append(steps, upgrades.Memory.Because("A node of %s uses %d MiB, and the state of new nodes may have %d MiB", n.ID.Name, used>>20, limit>>20))
	}
	steps = append(steps, upgrades.Nodes.Because("Network %s runs the release %s", n.ID.Name, strings.Join(earlier, " and ")))
	return steps, errors.Join(err, memoryErr)
}

// versionOf asks a release's binary, unless the name tells.
func (s *Server) versionOf(ctx context.Context, name string) (string, error) {
	if upgrades.IsKnown(name) {
		return name, nil
	}
	releases, err := OpenReleases(s.Data)
	if err != nil {
		return "", err
	}
	r, found := releases.Get(name)
	if !found || r.Machine != nil {
		return "", fmt.Errorf("the name of the release %s does not tell its version: see synod status", name)
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, r.Path, append(r.Args, "--version")...).Output() //nolint:gosec // the administrator's own binary
	if err != nil {
		return "", fmt.Errorf("%s --version: %w", r.Path, err)
	}
	for word := range strings.FieldsSeq(string(out)) {
		if upgrades.IsKnown(word) {
			return word, nil
		}
	}
	return "", fmt.Errorf("%s --version names no release", r.Path)
}

// lastMemory returns the resident memory of the network's largest node, when it was last measured.
// It is an upper bound of the state, which earlier releases do not measure.
func (s *Server) lastMemory(n model.Network, now time.Time) (int64, error) {
	unmeasured := errors.New("the memory of its nodes was not measured in the last 30 days: check that its state fits, as docs/operate/capacity.md describes")
	_, err := os.Stat(s.path("metrics")) // Open would make it
	if err != nil {
		return 0, unmeasured
	}
	metrics, err := history.Open(s.path("metrics"), s.log)
	if err != nil {
		return 0, err
	}
	r, err := metrics.Read(n, now, now.AddDate(0, 0, -30), now, history.PointsMax, true)
	if err != nil {
		return 0, err
	}
	for i := range slices.Backward(r.Times) {
		most := 0.0
		for _, node := range r.Nodes {
			if !math.IsNaN(node.Memory[i]) {
				most = max(most, node.Memory[i])
			}
		}
		if most > 0 {
			return int64(most), nil
		}
	}
	return 0, unmeasured
}

func (s *Server) stateLimit(n model.Network) int64 {
	nodes := s.Config.Nodes
	limits := process.Limits{Cgroup: nodes.Cgroup, MemoryBytes: nodes.MemoryBytes}
	if nodes.Driver == driverQEMU {
		limits.MemoryBytes = cmp.Or(nodes.Machine.MemoryBytes, qemu.DefaultMemoryBytes)
	}
	return limits.StateLimit(n.Desired.NodeCount)
}
