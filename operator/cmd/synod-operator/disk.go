package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/ledger"
	"synod/internal/store/takeover"
	"synod/internal/store/wholefile"
	"synod/operator/internal/handover"
	"synod/operator/internal/pods"
)

// newDiskCommands makes the commands that run in pods, where a node's disk is.
func newDiskCommands() []*cobra.Command {
	sealed, service, before := false, false, uint64(0)
	copying := &cobra.Command{
		Use: pods.CommandCopy + " FROM TO", Short: "Copy the ledger of a stopped node to the disk of a new one",
		Args: cobra.ExactArgs(2), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := logProgress(cmd)
			if before != 0 {
				return driver.History{Before: before}.Copy(ctx, filepath.Join(args[1], pods.LedgerDir), filepath.Join(args[0], pods.LedgerDir))
			}
			dirs := map[string]string{pods.LedgerDir: pods.LedgerDir, pods.SnapshotsDir: pods.SnapshotsDir}
			if sealed {
				dirs[pods.SealedDir] = pods.PreviouslySealedDir
			}
			for from, to := range dirs {
				if err := wholefile.CopyDir(ctx, filepath.Join(args[1], to), filepath.Join(args[0], from)); err != nil {
					return fmt.Errorf("copy %s: %w", from, err)
				}
			}
			return nil
		},
	}
	copying.Flags().BoolVar(&sealed, strings.TrimPrefix(pods.Sealed, "--"), false, "copy the sealed secrets too")
	copying.Flags().Uint64Var(&before, strings.TrimPrefix(pods.Before, "--"), 0, "copy only the committed ledger files before this `entry`")
	reading := &cobra.Command{
		Use: pods.CommandReach + " DISK OUT", Short: "Write to the file OUT how far the ledger on a disk goes",
		Args: cobra.ExactArgs(2), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return reach(logProgress(cmd), args[0], args[1], service)
		},
	}
	reading.Flags().BoolVar(&service, strings.TrimPrefix(pods.Service, "--"), false, "read the service's certificate too")
	return []*cobra.Command{
		copying,
		reading,
		{
			Use: pods.CommandMark + " DISK", Short: "Write a marker to a disk", Args: cobra.ExactArgs(1), Hidden: true,
			RunE: func(_ *cobra.Command, args []string) error { return mark(args[0]) },
		},
		{
			Use: pods.CommandFind + " DISK", Short: "Look for the marker on a disk", Args: cobra.ExactArgs(1), Hidden: true,
			RunE: func(_ *cobra.Command, args []string) error { return findMark(args[0]) },
		},
		newFetchCommand(),
		{
			Use: pods.CommandReceive + " KEY FILE SIZE", Short: "Store a file that the operator sends", Args: cobra.ExactArgs(3), Hidden: true,
			RunE: func(cmd *cobra.Command, args []string) error {
				return receive(logProgress(cmd), args[0], args[1], args[2])
			},
		},
	}
}

// receive ends by itself if the operator has ended before it has sent the file.
func receive(ctx context.Context, keyFile, file, sizeText string) error {
	size, err := strconv.ParseInt(sizeText, 10, 64)
	if err != nil {
		return err
	}
	key, err := os.ReadFile(filepath.Clean(keyFile))
	if err != nil {
		return err
	}
	err = wholefile.MkdirAll(filepath.Dir(file), 0o700)
	if err != nil {
		return err
	}
	ctx, cancel := progress.Watch(ctx, pods.HandoverStalled)
	defer cancel()
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", ":"+strconv.Itoa(pods.HandoverPort))
	if err != nil {
		return err
	}
	err = handover.Receive(ctx, l, key, file, size)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

func newFetchCommand() *cobra.Command {
	c := &cobra.Command{
		Use: pods.CommandFetch + " TARGET SHARE TO", Short: "Copy a backup to the disk of a new node, and verify it",
		Args: cobra.ExactArgs(3), Hidden: true,
	}
	flag := strings.TrimPrefix(pods.ServiceKey, "--")
	key := c.Flags().String(flag, "", "`fingerprint` of the service that must have signed the backup")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		// A restore that an earlier operator has begun has no record of the key.
		o := backup.Options{WithoutKey: !cmd.Flags().Changed(flag), Sparse: true, ForRestore: true}
		if !o.WithoutKey {
			id, err := trusted.ParseFingerprint(*key)
			if err != nil {
				return err
			}
			o.Trusted = trusted.List{id}
		}
		store, err := openTarget(args[0])
		if err != nil {
			return err
		}
		ctx, cancel := progress.Watch(logProgress(cmd), backupjob.StalledAfter)
		defer cancel()
		found, err := backup.Fetch(ctx, store, args[1], args[2], o)
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		// Not "verified": without a record of the network, the operator has the key from its own copy of the backup.
		fmt.Fprintf(cmd.OutOrStdout(), "%d transactions, signed up to %s by the key %s\n", found.Entries, found.Good, found.Service().KeyID)
		return nil
	}
	return c
}

// logProgress returns a context whose meters write to the pod's log, where the operator reads them.
func logProgress(cmd *cobra.Command) context.Context {
	return progress.Log(cmd.Context(), func(line string) { fmt.Fprintln(cmd.OutOrStdout(), line) })
}

// marker is the file that one pod writes and another one looks for.
const marker = "marker"

// errNoMarker ends the process with pods.ExitNoMarker.
var errNoMarker = errors.New("the disk has not kept the file that another pod wrote")

func mark(disk string) error {
	return wholefile.Write(filepath.Join(disk, marker), nil, 0o666)
}

func findMark(disk string) error {
	_, err := os.Stat(filepath.Join(disk, marker))
	if errors.Is(err, os.ErrNotExist) {
		return errNoMarker
	}
	return err
}

// openTarget opens a backup store whose keys are in the environment, or one with presigned addresses in a
// file.
func openTarget(target string) (backupstore.Store, error) {
	if filepath.IsAbs(target) {
		return backupstore.OpenPresigned(target)
	}
	address, err := withKeys(target, os.Getenv(pods.AccessKey), os.Getenv(pods.SecretKey), os.Getenv(pods.SessionToken))
	if err != nil {
		return nil, err
	}
	return backupstore.Policy{S3: true}.Open(address)
}

// reach writes how far the ledger on a disk goes, and whose it is.
func reach(ctx context.Context, disk, out string, service bool) error {
	// A ledger that cannot be read must not count as missing: another one would be used.
	dir := filepath.Join(disk, pods.LedgerDir)
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	r := pods.Reach{Tip: nodefiles.Tip(ctx, dir), First: nodefiles.First(dir), Gap: nodefiles.HasGap(dir), Signer: takeover.LastSigner(dir), Damaged: nodefiles.Damaged(ctx, dir)}
	// A node that catches up from a snapshot moves its earlier files into such a directory.
	r.Gap = r.Gap || slices.ContainsFunc(files, func(f os.DirEntry) bool { return strings.HasPrefix(f.Name(), ledger.BeforePrefix) })
	r.Missing = firstMissing(disk, r.First)
	r.Damaged = r.Damaged || r.Missing != 0
	if service {
		r.Service = nodefiles.OpenService(ctx, dir)
	}
	_, err = os.Stat(filepath.Join(disk, pods.SealedDir, pods.SealedService))
	r.Sealed = err == nil
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return wholefile.Output(out, text, 0o600)
}

// firstMissing returns pods.Reach.Missing for a disk whose ledger has no gap from the entry first on.
func firstMissing(disk string, first synod.SeqNo) synod.SeqNo {
	snapshot, _ := takeover.NewestSnapshot(filepath.Join(disk, pods.SnapshotsDir)) // without one, a recovery begins with entry 1
	next := snapshot.SeqNo + 1
	if first <= next {
		return 0
	}
	chunks, _, _ := ledger.List(filepath.Join(disk, pods.LedgerDir)) // without the list, the gap counts from the snapshot on
	for _, c := range chunks {
		if c.First <= next {
			next = max(next, c.Last+1)
		}
	}
	return next
}

// withKeys adds the keys of a backup store to its address.
func withKeys(address, access, secret, token string) (string, error) {
	if access == "" {
		return address, nil
	}
	u, err := url.Parse(address)
	if err != nil {
		return "", errors.New("invalid address of the backup store: use s3://BUCKET/PREFIX")
	}
	u.User = url.UserPassword(strings.TrimSpace(access), strings.TrimSpace(secret))
	if token != "" {
		q := u.Query()
		q.Set(backupstore.SessionTokenParameter, strings.TrimSpace(token))
		u.RawQuery = q.Encode()
	}
	return u.String(), nil
}
