package filesync

import (
	"errors"
	"fmt"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/node/core"
	"synod/internal/store/snapshot"
)

// mayReadSnapshots allows trusted nodes to fetch snapshots from every interface, and others from
// those that serve snapshots.
func (s *FileServer) mayReadSnapshots(c *app.Context) error {
	if s.Roster.OfTrustedNode(c.Request.ClientCert) {
		return nil
	}
	return s.Listeners.ServesSnapshots(c.Request.Interface)
}

// inclusive reports whether since and the end of a range include their value. They do since
// CCF 7.0, which serves snapshots only with SnapshotRead. Clients of other interfaces were written
// for earlier releases of CCF, where both are exclusive.
func (s *FileServer) inclusive(c *app.Context) bool {
	return s.Listeners.Enables(c.Request.Interface, core.ReadSnapshots)
}

// ServeNewestSnapshot redirects to the newest snapshot after since. On a follower it redirects
// to the primary, which has the newest one.
func (s *FileServer) ServeNewestSnapshot(c *app.Context) error {
	if err := s.mayReadSnapshots(c); err != nil {
		return err
	}
	since := uint64(0)
	if text, ok := c.Query("since"); ok {
		var err error
		if since, err = strconv.ParseUint(text, 10, 64); err != nil {
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse value '%s' in parameter 'since'", text)
		}
	}
	if primary, ok := s.Locator.Primary(); ok && primary != s.Self {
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

// ServeSnapshot serves a part of a snapshot file.
func (s *FileServer) ServeSnapshot(c *app.Context) error {
	if err := s.mayReadSnapshots(c); err != nil {
		return err
	}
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
	if err := f.setReprDigest(c); err != nil {
		return err
	}
	if c.Request.Method == "HEAD" {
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
