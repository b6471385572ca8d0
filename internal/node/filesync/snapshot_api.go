package filesync

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/node/core"
	"synod/internal/node/join"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

// mayReadSnapshots allows the content of snapshots to all who may read the ledger, and on an interface that was opened
// for it. Public maps are in the clear in a snapshot, including those of an application.
func (s *FileServer) mayReadSnapshots(c *app.Context) bool {
	return s.Listeners.Enables(c.Request.Interface, core.ReadSnapshots) || s.mayReadChunks(c) == nil
}

// inclusive reports whether since and the end of a range include their value. They do since
// CCF 7.0, which serves snapshots only with SnapshotRead. Clients of other interfaces were written
// for earlier releases of CCF, where both are exclusive.
func (s *FileServer) inclusive(c *app.Context) bool {
	return s.Listeners.Enables(c.Request.Interface, core.ReadSnapshots)
}

// ServeNewestSnapshot redirects to the newest snapshot after since. On a follower it redirects
// to the primary, which has the newest one, unless the primary lacks the request's interface.
func (s *FileServer) ServeNewestSnapshot(c *app.Context) error {
	since := uint64(0)
	if text, ok := c.Query("since"); ok {
		var err error
		if since, err = strconv.ParseUint(text, 10, 64); err != nil {
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse value '%s' in parameter 'since'", text)
		}
	}
	primary, ok := s.Locator.Primary()
	if ok && primary != s.Self && s.Locator.Leads(c, primary) {
		path := "/node/snapshot"
		if since != 0 {
			path += "?since=" + strconv.FormatUint(since, 10)
		}
		return s.Locator.RedirectToPrimary(c, path)
	}
	list, err := s.Snapshots.List()
	if err != nil {
		return err
	}
	if len(list) == 0 || uint64(list[0].Name.SeqNo) < since || (uint64(list[0].Name.SeqNo) == since && !s.inclusive(c)) {
		return synod.Errorf(404, synod.CodeResourceNotFound, "This node has no committed snapshots since %d", since)
	}
	return s.redirectToSelf(c, "/node/snapshot/"+list[0].Name.String())
}

func (s *FileServer) redirectToSelf(c *app.Context, path string) error {
	interfaces, err := s.Listeners.ClientInterfaces()
	if err != nil {
		return err
	}
	c.SetHeader("location", "https://"+interfaces[c.Request.Interface].PublishedAddress+path)
	c.Status(308)
	return nil
}

// ServeSnapshot serves a part of a snapshot file. A caller without a credential learns only its name, size and digest.
func (s *FileServer) ServeSnapshot(c *app.Context) error {
	name := c.Path("snapshot_name")
	opened, err := s.Snapshots.Open(name)
	if errors.Is(err, snapshot.ErrNotFound) {
		return synod.Errorf(404, synod.CodeResourceNotFound, "This node does not have a snapshot named %s", name)
	}
	if err != nil {
		return err
	}
	f := &sentFile{name: name, size: opened.Size, digests: &s.snapshotDigests, open: func() (file, error) { return s.Snapshots.Open(name) }}
	if err := opened.Close(); err != nil {
		return err
	}
	c.SetHeader("accept-ranges", "bytes")
	c.SetHeader("x-ms-ccf-snapshot-name", name)
	switch {
	case s.mayReadSnapshots(c):
		err = f.setReprDigest(c)
	case c.Request.Method != http.MethodHead:
		err = s.withhold(c, f, opened.Name)
	}
	if err != nil {
		return err
	}
	if c.Request.Method == http.MethodHead {
		f.head(c)
		return nil
	}
	start, end, err := byteRange(c.Request.Header.Get("range"), f.size, s.inclusive(c))
	if err != nil {
		return err
	}
	last := end
	if s.inclusive(c) {
		if start == end {
			return f.emptyRange(c)
		}
		last--
	}
	c.SetHeader("content-range", fmt.Sprintf("bytes %d-%d/%d", start, last, f.size))
	f.sendBytes(c, 206, start, end)
	return nil
}

// withhold refuses a snapshot, and tells a joining node what it needs to fetch the file later; see join.WithheldError.
func (s *FileServer) withhold(c *app.Context, f *sentFile, name ledger.SnapshotName) error {
	refusal := synod.Errorf(403, synod.CodeAuthorizationFailed,
		"Snapshots need a member's certificate, or an interface with %s in its enabled_operator_features.", core.ReadSnapshots)
	if !slices.Contains(core.TakesPart, s.State.Startup()) {
		return refusal
	}
	digest, err := s.snapshotDigests.remember(f, join.DigestHeader, func(content io.ReaderAt) (string, error) {
		return s.verifiedDigest(content, f.size, name), nil
	})
	if err != nil {
		return err
	}
	if digest != "" {
		c.SetHeader(join.DigestHeader, digest)
		c.SetHeader(join.SizeHeader, strconv.FormatInt(f.size, 10))
	}
	return refusal
}

// verifiedDigest returns the digest in a snapshot's receipt, in hex. For a damaged or foreign file it returns "": a node
// that relied on that file would fail only after members have voted for the node.
func (s *FileServer) verifiedDigest(content io.ReaderAt, size int64, name ledger.SnapshotName) string {
	for _, service := range []string{s.catchUp.Service.PEM(), s.catchUp.initial.SignedBy} {
		proof, err := snapshot.Verify(content, size, snapshot.Trust{Service: []byte(service), Name: name})
		if err == nil {
			return hex.EncodeToString(proof.Digest[:])
		}
	}
	return ""
}
